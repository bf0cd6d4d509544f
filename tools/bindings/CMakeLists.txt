# The install component `bindings`: the static C library, and the sources of the Rust crate and the
# Go module. It is built and installed only on request, and needs neither toolchain.
#
# The archive reuses the objects of both libraries, and replaces isa-l, which Debian ships only as a
# shared library. It is not named liboncelog_c.a, because linkers would prefer liboncelog_c.so.
add_library(oncelog_c_static STATIC EXCLUDE_FROM_ALL ../standalone/crc32c.cc ../standalone/isal.cc
  $<TARGET_OBJECTS:oncelog_c> $<TARGET_OBJECTS:oncelog>)
add_library(oncelog::c_static ALIAS oncelog_c_static)
target_include_directories(oncelog_c_static PRIVATE ${PROJECT_SOURCE_DIR}
  INTERFACE $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/txn/include>
    $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
target_include_directories(oncelog_c_static SYSTEM PRIVATE
  $<TARGET_PROPERTY:oncelog::dependencies,INTERFACE_INCLUDE_DIRECTORIES>)
set_target_properties(oncelog_c_static PROPERTIES EXPORT_NAME c_static UNITY_BUILD OFF
  CXX_EXTENSIONS OFF CXX_VISIBILITY_PRESET hidden POSITION_INDEPENDENT_CODE ON)

# Each dependency is linked statically if it has an archive.
set(link_flags)
foreach(name IN ITEMS uring xxhash lz4 zstd z snappy)
  unset(dependency_file)
  find_library(dependency_file NAMES lib${name}.a ${name} NAMES_PER_DIR
    HINTS ${oncelog_${name}_LIBRARY_DIRS} NO_CACHE)
  cmake_path(GET dependency_file PARENT_PATH folder)
  if(folder AND NOT folder IN_LIST CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES)
    list(APPEND link_flags -L${folder})
  endif()
  if(dependency_file MATCHES "\\.a$")
    list(APPEND link_flags -l:lib${name}.a)
  else()
    list(APPEND link_flags -l${name})
  endif()
endforeach()
list(APPEND link_flags -lstdc++ -lm -lpthread)
target_link_libraries(oncelog_c_static
  PRIVATE $<BUILD_INTERFACE:oncelog_build_flags> INTERFACE ${link_flags})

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
