# The target `api_docs`: the reference of the public headers, in <build>/api/html.
find_package(Doxygen QUIET)
if(NOT DOXYGEN_FOUND)
  add_custom_target(api_docs
    COMMAND ${CMAKE_COMMAND} -E echo "api_docs needs doxygen: install it and configure again"
    COMMAND ${CMAKE_COMMAND} -E false
    VERBATIM)
  return()
endif()

set(public_dirs storage/include storage/s3/include storage/sim/include recovery/include txn/include)
set(DOXYGEN_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/api)
set(DOXYGEN_STRIP_FROM_PATH ${public_dirs})
set(DOXYGEN_STRIP_FROM_INC_PATH ${public_dirs})
set(DOXYGEN_INPUT_FILTER "sed -E -f cmake/api-docs.sed")
set(DOXYGEN_PREDEFINED __cplusplus=202002L) # cxx20.h rejects an older standard
set(DOXYGEN_EXTRACT_ALL YES)
set(DOXYGEN_JAVADOC_AUTOBRIEF YES)
set(DOXYGEN_HIDE_FRIEND_COMPOUNDS YES)
set(DOXYGEN_SORT_MEMBER_DOCS NO)
set(DOXYGEN_GENERATE_TREEVIEW YES)
set(DOXYGEN_HAVE_DOT NO)
set(DOXYGEN_QUIET YES)
if(ONCELOG_WERROR)
  set(DOXYGEN_WARN_AS_ERROR FAIL_ON_WARNINGS)
endif()
doxygen_add_docs(api_docs ${public_dirs} cmake/api-docs.dox)
