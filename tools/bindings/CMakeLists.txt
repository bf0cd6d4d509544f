# The install component `bindings`: the static C library, and the sources of the Rust crate and the
# Go module. It is built and installed only on request, and needs neither toolchain.
#
# The archive holds one object, in which only the C API is global. A program can therefore link its
# own copy of a codec, or the C++ library. The object contains oncelog's libraries, each
# dependency that has an archive, and a replacement for isa-l, which Debian ships only as a shared
# library. The archive is not named liboncelog_c.a, because linkers would prefer liboncelog_c.so.
add_library(oncelog_static_crc OBJECT EXCLUDE_FROM_ALL ../common/standalone/crc32c.cc
  ../common/standalone/igzip.cc ../common/standalone/isal.cc)
target_include_directories(oncelog_static_crc PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(oncelog_static_crc PRIVATE oncelog_build_flags oncelog::dependencies)
set_target_properties(oncelog_static_crc PROPERTIES UNITY_BUILD OFF
  CXX_EXTENSIONS OFF CXX_VISIBILITY_PRESET hidden POSITION_INDEPENDENT_CODE ON)

set(contents $<TARGET_OBJECTS:oncelog_c> $<TARGET_OBJECTS:oncelog_static_crc>
  $<TARGET_FILE:oncelog_s3> $<TARGET_FILE:oncelog>)
set(link_flags)
foreach(name IN ITEMS uring lz4 zstd z snappy xxhash)
  unset(dependency_file)
  find_library(dependency_file NAMES lib${name}.a ${name} NAMES_PER_DIR
    HINTS ${oncelog_${name}_LIBRARY_DIRS} NO_CACHE)
  if(dependency_file MATCHES "\\.a$")
    list(APPEND contents ${dependency_file})
    continue()
  endif()
  cmake_path(GET dependency_file PARENT_PATH folder)
  if(folder AND NOT folder IN_LIST CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES)
    list(APPEND link_flags -L${folder})
  endif()
  list(APPEND link_flags -l${name})
endforeach()
list(APPEND link_flags -lstdc++ -lm -lpthread -ldl)
# For the crate's build script, which does not install what it builds.
list(JOIN link_flags "\n" lines)
file(CONFIGURE OUTPUT link-flags.txt CONTENT "${lines}\n")

# Without section groups, the program's copy of an inline function cannot replace a local one.
add_custom_command(OUTPUT oncelog_c.o
  COMMAND ${CMAKE_CXX_COMPILER} -r -nostdlib -fuse-ld=bfd -Wl,--force-group-allocation
    -o combined.o ${contents}
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/hide_symbols.sh ${CMAKE_NM} ${CMAKE_OBJCOPY} combined.o oncelog_c.o
  DEPENDS oncelog_c oncelog_static_crc ${contents} hide_symbols.sh
  COMMAND_EXPAND_LISTS VERBATIM)
add_library(oncelog_c_static STATIC EXCLUDE_FROM_ALL oncelog_c.o)
add_library(oncelog::c_static ALIAS oncelog_c_static)
target_include_directories(oncelog_c_static INTERFACE
  $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/txn/include> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
target_link_libraries(oncelog_c_static INTERFACE ${link_flags})
set_target_properties(oncelog_c_static PROPERTIES EXPORT_NAME c_static LINKER_LANGUAGE CXX)

if(NOT ONCELOG_INSTALL)
  return()
endif()

# package_dir, pkgconfig_dir and pc_to_prefix come from cmake/install.cmake.
set(rule COMPONENT bindings EXCLUDE_FROM_ALL)
install(TARGETS oncelog_c_static EXPORT oncelog-c-static-targets ARCHIVE ${rule})
install(EXPORT oncelog-c-static-targets NAMESPACE oncelog:: DESTINATION ${package_dir} ${rule})
list(JOIN link_flags " " pc_libs)
configure_file(oncelog-c-static.pc.in oncelog-c-static.pc @ONLY)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/oncelog-c-static.pc DESTINATION ${pkgconfig_dir} ${rule})
install(DIRECTORY rust go DESTINATION ${CMAKE_INSTALL_DATADIR}/oncelog ${rule}
  PATTERN target EXCLUDE)
