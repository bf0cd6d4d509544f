# The packaged programs: the objects of the ordinary programs, linked again for other systems.
#
# standalone  For the tarball. It needs only glibc 2.34 and its libgcc_s, which stay shared because
#             S3, `migrate` and the benchmark peers load libraries at run time.
# debian      For the Debian package. Only libstdc++, which is older in Debian than in GCC 16, and the
#             libraries whose packages differ between Debian 12 and 13 are linked in. The others get
#             the system's security updates.
find_package(fmt REQUIRED)
add_library(oncelog_debian_support STATIC EXCLUDE_FROM_ALL fmt.cc)
add_library(oncelog_standalone_support STATIC EXCLUDE_FROM_ALL crc32c.cc elfutils.cc glibc.cc igzip.cc isal.cc)
foreach(support IN ITEMS oncelog_debian_support oncelog_standalone_support)
  target_include_directories(${support} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(${support} PRIVATE oncelog_build_flags oncelog::dependencies fmt::fmt)
  set_target_properties(${support} PROPERTIES UNITY_BUILD OFF)
endforeach()

# Newer releases of RE2 need Abseil. The linker takes only the archives that it uses.
cmake_path(GET ONCELOG_RE2_LIBRARY PARENT_PATH re2_folder)
file(GLOB always_static ${re2_folder}/libabsl_*.a)
list(PREPEND always_static $<TARGET_FILE:oncelog_debian_support> -l:libre2.a)
if(oncelog_fuse_FOUND)
  list(APPEND always_static -l:libfuse3.a)
endif()
set(third_party uring xxhash lz4 zstd z snappy ssl crypto pcre2-32 seccomp dw elf lzma bz2)
set(debian_libraries -Wl,--as-needed ${third_party} isal)
list(TRANSFORM third_party REPLACE ".+" "-l:lib\\0.a" OUTPUT_VARIABLE standalone_libraries)
# libstdc++ is in the group, because it too calls the functions of glibc.cc.
list(APPEND standalone_libraries $<TARGET_FILE:oncelog_standalone_support> -l:libstdc++.a)

# Appends the project's archives that `target` links, directly or not, to the list `archives`.
function(oncelog_collect_archives target)
  get_target_property(libraries ${target} LINK_LIBRARIES)
  foreach(library IN LISTS libraries)
    if(TARGET ${library} AND NOT library MATCHES "::" AND NOT library IN_LIST archives)
      get_target_property(type ${library} TYPE)
      if(type STREQUAL "STATIC_LIBRARY")
        list(APPEND archives ${library})
        oncelog_collect_archives(${library})
      endif()
    endif()
  endforeach()
  set(archives ${archives} PARENT_SCOPE)
endfunction()

foreach(program IN ITEMS oncelog_program ${ONCELOG_HELPER_PROGRAMS})
  set(archives)
  oncelog_collect_archives(${program})
  # As files, the archives do not bring their shared dependencies.
  list(TRANSFORM archives REPLACE ".+" "$<TARGET_FILE:\\0>")
  get_target_property(name ${program} OUTPUT_NAME)
  foreach(kind IN ITEMS debian standalone)
    add_executable(${program}_${kind} EXCLUDE_FROM_ALL $<TARGET_OBJECTS:${program}>)
    add_dependencies(${program}_${kind} ${program} oncelog_debian_support oncelog_${kind}_support)
    target_link_libraries(${program}_${kind} PRIVATE
      -Wl,--start-group ${archives} ${always_static} ${${kind}_libraries} -Wl,--end-group
      Threads::Threads ${CMAKE_DL_LIBS})
    set_target_properties(${program}_${kind} PROPERTIES OUTPUT_NAME ${name} LINKER_LANGUAGE CXX
      RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/${kind})
    target_link_options(${program}_${kind} PRIVATE -static-libstdc++)
  endforeach()
endforeach()
