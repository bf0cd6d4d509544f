# Headers that nearly every source includes, read once for all of them.
#
# Reading them takes one to three seconds of each object. Of this project, they include only public
# headers, an edit of which rebuilds nearly everything anyway.
#
# Off by default: tools that take their flags from
# compile_commands.json without a build (clang-tidy) cannot use the compiled form, and a build
# without it notices what a source forgot to include.
option(ONCELOG_PRECOMPILE "Read the standard library's headers once for many sources" OFF)

if(ONCELOG_PRECOMPILE AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # Otherwise clang rejects a precompiled header that ccache restored into a new build folder.
  target_compile_options(oncelog_build_flags INTERFACE "SHELL:-Xclang -fno-pch-timestamp")
endif()

set(ONCELOG_COMMON_HEADERS
  <algorithm> <array> <atomic> <cstdint> <deque> <functional> <limits> <map> <memory> <mutex>
  <optional> <set> <span> <string> <string_view> <thread> <unordered_map> <utility> <variant>
  <vector>)
set(ONCELOG_API_HEADERS <oncelog/record_batch.h> <oncelog/store.h>)

# Declares `name`, whose compiled headers (the common ones, those given, and what `library` defines
# for them) oncelog_use_precompiled gives to other targets. Those need the flags that were in force
# in this directory. GCC silently optimizes a source no further than its precompiled header.
function(oncelog_add_precompiled name library)
  if(ONCELOG_PRECOMPILE)
    add_library(${name} OBJECT ${PROJECT_SOURCE_DIR}/cmake/precompiled.cc)
    target_link_libraries(${name} PRIVATE oncelog_build_flags ${library})
    target_include_directories(${name} PRIVATE
      $<TARGET_PROPERTY:oncelog,INTERFACE_INCLUDE_DIRECTORIES>)
    target_precompile_headers(${name} PRIVATE
      ${ONCELOG_COMMON_HEADERS} ${ONCELOG_API_HEADERS} ${ARGN})
  endif()
endfunction()

function(oncelog_use_precompiled name)
  if(ONCELOG_PRECOMPILE)
    foreach(target IN LISTS ARGN)
      target_precompile_headers(${target} REUSE_FROM ${name})
    endforeach()
  endif()
endfunction()
