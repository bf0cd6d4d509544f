# CPack runs this on the staged files. The component dev is complete by itself, for
# `cmake --install`. Its package takes the shared library from the runtime package instead.
file(GLOB_RECURSE copies ${CPACK_TEMPORARY_DIRECTORY}/library/liboncelog_c.so.*)
if(copies)
  file(REMOVE ${copies})
endif()
