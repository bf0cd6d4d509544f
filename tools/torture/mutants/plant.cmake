# Writes the copy of one source that has its planted bugs.
#
#   cmake -DROOT=DIRECTORY -DSOURCE=RELATIVE-PATH -DSUBSTITUTIONS=FILE -DCOPY=FILE -P plant.cmake
cmake_minimum_required(VERSION 4.4)

function(plant file text replacement)
  if(NOT file STREQUAL SOURCE)
    return()
  endif()
  string(FIND "${code}" "${text}" first)
  string(FIND "${code}" "${text}" last REVERSE)
  if(first EQUAL -1 OR NOT first EQUAL last)
    message(FATAL_ERROR
      "A planted bug no longer applies. ${file} must contain this exactly once:\n  ${text}")
  endif()
  string(REPLACE "${text}" "${replacement}" code "${code}")
  set(code "${code}" PARENT_SCOPE)
endfunction()

file(READ ${ROOT}/${SOURCE} code)
include(${SUBSTITUTIONS})
file(WRITE ${COPY} "#include \"tools/torture/mutants/engine_switch.h\"\n${code}")
