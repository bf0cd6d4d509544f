# CPack reads this once per generator. A plain `cpack` has not built the packaged programs.
list(GET CPACK_INSTALL_CMAKE_PROJECTS 0 build_dir)
if(NOT EXISTS ${build_dir}/standalone/oncelog OR NOT EXISTS ${build_dir}/debian/oncelog)
  message(FATAL_ERROR "For the packages, run: cmake --build ${build_dir} --target packages")
endif()
# The tarball holds only the component `standalone`.
if(CPACK_GENERATOR STREQUAL "TGZ")
  list(TRANSFORM CPACK_INSTALL_CMAKE_PROJECTS REPLACE "^ALL$" standalone)
endif()
