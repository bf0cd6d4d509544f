# Finds the libraries that liboncelog.a is linked with. The build and the installed CMake package
# both include this file, so a consumer names none of them.
#
# Defines:
#   oncelog::dependencies        an imported target that links all of them
#   ONCELOG_MISSING_DEPENDENCIES a message if any is missing; the target is then undefined
#   ONCELOG_PC_REQUIRES          those found as pkg-config modules
#   ONCELOG_PC_LIBS              the library files of the others
find_package(PkgConfig QUIET)

# Tries the pkg-config MODULE, then the TARGETS of the CMake PACKAGE, then the HEADER and lib<name>.
# The HEADER must mention SYMBOL, which stands for the version that MODULE asks for.
function(oncelog_find_dependency name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "MODULE;PACKAGE;HEADER;SYMBOL" TARGETS)
  if(PKG_CONFIG_FOUND)
    pkg_check_modules(oncelog_${name} QUIET IMPORTED_TARGET ${arg_MODULE})
    if(oncelog_${name}_FOUND)
      set(oncelog_links ${oncelog_links} PkgConfig::oncelog_${name} PARENT_SCOPE)
      set(ONCELOG_PC_REQUIRES ${ONCELOG_PC_REQUIRES} ${arg_MODULE} PARENT_SCOPE)
      return()
    endif()
  endif()

  if(arg_PACKAGE)
    find_package(${arg_PACKAGE} CONFIG QUIET)
  endif()
  foreach(target IN LISTS arg_TARGETS)
    if(TARGET ${target})
      set(oncelog_links ${oncelog_links} ${target} PARENT_SCOPE)
      set(ONCELOG_PC_LIBS ${ONCELOG_PC_LIBS} $<TARGET_LINKER_FILE:${target}> PARENT_SCOPE)
      return()
    endif()
  endforeach()

  find_path(ONCELOG_${name}_INCLUDE_DIR ${arg_HEADER})
  find_library(ONCELOG_${name}_LIBRARY ${name})
  if(ONCELOG_${name}_INCLUDE_DIR AND arg_SYMBOL)
    set(header ${ONCELOG_${name}_INCLUDE_DIR}/${arg_HEADER})
    file(STRINGS ${header} mentions REGEX ${arg_SYMBOL})
    if(NOT mentions)
      set(oncelog_missing ${oncelog_missing} "${arg_MODULE} (${header} is older)" PARENT_SCOPE)
      # The next configuration searches again.
      unset(ONCELOG_${name}_INCLUDE_DIR CACHE)
      unset(ONCELOG_${name}_LIBRARY CACHE)
      return()
    endif()
  endif()
  if(ONCELOG_${name}_INCLUDE_DIR AND ONCELOG_${name}_LIBRARY)
    set(oncelog_includes ${oncelog_includes} ${ONCELOG_${name}_INCLUDE_DIR} PARENT_SCOPE)
    set(oncelog_links ${oncelog_links} ${ONCELOG_${name}_LIBRARY} PARENT_SCOPE)
    set(ONCELOG_PC_LIBS ${ONCELOG_PC_LIBS} ${ONCELOG_${name}_LIBRARY} PARENT_SCOPE)
  else()
    set(oncelog_missing ${oncelog_missing} ${arg_MODULE} PARENT_SCOPE)
  endif()
endfunction()

foreach(oncelog_result IN ITEMS oncelog_links oncelog_includes oncelog_missing
    ONCELOG_PC_REQUIRES ONCELOG_PC_LIBS ONCELOG_MISSING_DEPENDENCIES)
  unset(${oncelog_result})
endforeach()
oncelog_find_dependency(uring MODULE liburing>=2.3 HEADER liburing.h SYMBOL io_uring_get_events)
oncelog_find_dependency(xxhash MODULE libxxhash>=0.8.0 HEADER xxhash.h SYMBOL "XXH_VERSION_MINOR +([89]|[1-9][0-9])|XXH_VERSION_MAJOR +[1-9]"
  PACKAGE xxHash TARGETS xxHash::xxhash)
oncelog_find_dependency(lz4 MODULE liblz4 HEADER lz4frame.h
  PACKAGE lz4 TARGETS LZ4::lz4_shared LZ4::lz4_static)
oncelog_find_dependency(zstd MODULE libzstd HEADER zstd.h
  PACKAGE zstd TARGETS zstd::libzstd_shared zstd::libzstd_static)
oncelog_find_dependency(z MODULE zlib HEADER zlib.h PACKAGE ZLIB TARGETS ZLIB::ZLIB)
oncelog_find_dependency(isal MODULE libisal HEADER isa-l/crc.h PACKAGE ISAL TARGETS ISAL::isal)
oncelog_find_dependency(snappy MODULE snappy HEADER snappy.h PACKAGE Snappy TARGETS Snappy::snappy)

if(oncelog_missing)
  list(JOIN oncelog_missing ", " oncelog_missing)
  string(CONCAT ONCELOG_MISSING_DEPENDENCIES "oncelog cannot find ${oncelog_missing}. "
    "Install the development files, or add their prefix to CMAKE_PREFIX_PATH.")
elseif(NOT TARGET oncelog::dependencies)
  add_library(oncelog::dependencies INTERFACE IMPORTED)
  set_target_properties(oncelog::dependencies PROPERTIES
    INTERFACE_LINK_LIBRARIES "${oncelog_links}" INTERFACE_INCLUDE_DIRECTORIES "${oncelog_includes}")
endif()
