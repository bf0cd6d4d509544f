# CPack runs this on the staged files. Debian's policy requires compressed man pages.
file(GLOB_RECURSE pages ${CPACK_TEMPORARY_DIRECTORY}/oncelog*.1)
if(pages)
  execute_process(COMMAND gzip -9 --no-name ${pages} COMMAND_ERROR_IS_FATAL ANY)
endif()
