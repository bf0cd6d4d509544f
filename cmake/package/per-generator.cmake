# CPack reads this once per generator. The tarball holds only the component `standalone`.
if(CPACK_GENERATOR STREQUAL "TGZ")
  list(TRANSFORM CPACK_INSTALL_CMAKE_PROJECTS REPLACE "^ALL$" standalone)
  # A plain `cpack` has not built these programs.
  list(GET CPACK_INSTALL_CMAKE_PROJECTS 0 build_dir)
  if(NOT EXISTS ${build_dir}/standalone/oncelog)
    message(FATAL_ERROR "For the tarball, run: cmake --build ${build_dir} --target packages")
  endif()
endif()
