# Refuses a compiler or library that is too old during configuration, instead of minutes later.
if((CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16) OR
    (CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 22))
  message(FATAL_ERROR "oncelog needs g++ 16, clang 22 or later, but ${CMAKE_CXX_COMPILER} is "
    "version ${CMAKE_CXX_COMPILER_VERSION}. Install a newer compiler (Debian: clang-22), delete "
    "${CMAKE_BINARY_DIR}, and name the compiler in CXX.")
endif()

# `alternative` completes the sentence "Install a newer one, or ...".
function(oncelog_require_version name found needed alternative)
  if(found AND found VERSION_LESS needed)
    message(FATAL_ERROR "oncelog needs ${name} ${needed} or later, but found ${found}. Install a "
      "newer one, add its prefix to CMAKE_PREFIX_PATH and delete ${CMAKE_BINARY_DIR}, or "
      "${alternative}.")
  endif()
endfunction()

# Sets `result` to MAJOR.MINOR from a header's line `#define MACRO 0xMMmm...`.
function(oncelog_header_version result header macro)
  set(${result} "" PARENT_SCOPE)
  file(STRINGS ${header} line REGEX "^#define +${macro} +0x")
  if(line MATCHES "0x(..)(..)")
    math(EXPR major 0x${CMAKE_MATCH_1})
    math(EXPR minor 0x${CMAKE_MATCH_2})
    set(${result} ${major}.${minor} PARENT_SCOPE)
  endif()
endfunction()
