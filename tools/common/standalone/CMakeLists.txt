# The tarball's programs: the objects of the ordinary programs, linked again so that they need only
# glibc. glibc stays shared, because `migrate` and the benchmark peers load libraries at run time.
find_package(fmt REQUIRED)
add_library(oncelog_standalone_support STATIC EXCLUDE_FROM_ALL crc32c.cc fmt.cc isal.cc)
target_include_directories(oncelog_standalone_support PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(oncelog_standalone_support
  PRIVATE oncelog_build_flags oncelog::dependencies fmt::fmt)
set_target_properties(oncelog_standalone_support PROPERTIES UNITY_BUILD OFF)

set(third_party uring xxhash lz4 zstd z snappy ssl crypto pcre2-32 re2
  seccomp dw elf lzma bz2)
if(oncelog_fuse_FOUND)
  list(APPEND third_party fuse3)
endif()
list(TRANSFORM third_party REPLACE ".+" "-l:lib\\0.a")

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
  set(archives oncelog_standalone_support)
  oncelog_collect_archives(${program})
  # As files, the archives do not bring their shared dependencies.
  list(TRANSFORM archives REPLACE ".+" "$<TARGET_FILE:\\0>")
  add_executable(${program}_standalone EXCLUDE_FROM_ALL $<TARGET_OBJECTS:${program}>)
  add_dependencies(${program}_standalone ${program} oncelog_standalone_support)
  target_link_libraries(${program}_standalone PRIVATE
    -Wl,--start-group ${archives} ${third_party} -Wl,--end-group Threads::Threads ${CMAKE_DL_LIBS})
  target_link_options(${program}_standalone PRIVATE -static-libstdc++ -static-libgcc)
  get_target_property(name ${program} OUTPUT_NAME)
  set_target_properties(${program}_standalone PROPERTIES OUTPUT_NAME ${name} LINKER_LANGUAGE CXX
    RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/standalone)
endforeach()
