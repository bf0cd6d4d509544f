# Install rules: the C++ and C libraries with their CMake package and pkg-config files (component
# dev), the shared C library alone (component runtime), the S3 client (component s3), and the
# simulated disk (component sim).
include(CMakePackageConfigHelpers)

set(package_dir ${CMAKE_INSTALL_LIBDIR}/cmake/oncelog)
set(pkgconfig_dir ${CMAKE_INSTALL_LIBDIR}/pkgconfig)

install(TARGETS oncelog oncelog_c EXPORT oncelog-targets
  LIBRARY COMPONENT dev
  ARCHIVE COMPONENT dev
  FILE_SET HEADERS COMPONENT dev)
install(EXPORT oncelog-targets NAMESPACE oncelog:: DESTINATION ${package_dir} COMPONENT dev)

install(TARGETS oncelog_c LIBRARY COMPONENT runtime EXCLUDE_FROM_ALL NAMELINK_SKIP)
install(FILES LICENSE RENAME copyright DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/doc/liboncelog-c1
  COMPONENT runtime EXCLUDE_FROM_ALL)

configure_package_config_file(
  cmake/oncelog-config.cmake.in ${PROJECT_BINARY_DIR}/oncelog-config.cmake
  INSTALL_DESTINATION ${package_dir}
  NO_SET_AND_CHECK_MACRO)
write_basic_package_version_file(
  ${PROJECT_BINARY_DIR}/oncelog-config-version.cmake COMPATIBILITY SameMajorVersion)
install(FILES cmake/oncelog-dependencies.cmake
  ${PROJECT_BINARY_DIR}/oncelog-config.cmake ${PROJECT_BINARY_DIR}/oncelog-config-version.cmake
  DESTINATION ${package_dir} COMPONENT dev)

# The .pc file finds its prefix from its own place, so that a moved tree keeps working.
file(RELATIVE_PATH pc_to_prefix /prefix/${pkgconfig_dir} /prefix)
string(REGEX REPLACE "/$" "" pc_to_prefix "${pc_to_prefix}")
string(REPLACE ";" ", " pc_requires "${ONCELOG_PC_REQUIRES}")
string(REPLACE ">=" " >= " pc_requires "${pc_requires}")
list(JOIN ONCELOG_PC_LIBS " " pc_libs)
configure_file(cmake/oncelog.pc.in ${PROJECT_BINARY_DIR}/oncelog.pc.in @ONLY)
file(GENERATE OUTPUT ${PROJECT_BINARY_DIR}/oncelog.pc INPUT ${PROJECT_BINARY_DIR}/oncelog.pc.in)
configure_file(cmake/oncelog-c.pc.in ${PROJECT_BINARY_DIR}/oncelog-c.pc @ONLY)
install(FILES ${PROJECT_BINARY_DIR}/oncelog.pc ${PROJECT_BINARY_DIR}/oncelog-c.pc
  DESTINATION ${pkgconfig_dir} COMPONENT dev)

foreach(part IN ITEMS s3 sim)
  set_target_properties(oncelog_${part} PROPERTIES EXPORT_NAME ${part})
  install(TARGETS oncelog_${part} EXPORT oncelog-${part}-targets
    ARCHIVE COMPONENT ${part}
    FILE_SET HEADERS COMPONENT ${part})
  install(EXPORT oncelog-${part}-targets NAMESPACE oncelog:: DESTINATION ${package_dir}
    COMPONENT ${part})
  configure_file(cmake/oncelog-${part}.pc.in ${PROJECT_BINARY_DIR}/oncelog-${part}.pc @ONLY)
  install(FILES ${PROJECT_BINARY_DIR}/oncelog-${part}.pc DESTINATION ${pkgconfig_dir}
    COMPONENT ${part})
endforeach()

set(doc_dir ${CMAKE_INSTALL_DATAROOTDIR}/doc/liboncelog-dev)
install(FILES LICENSE RENAME copyright DESTINATION ${doc_dir} COMPONENT dev)
install(FILES CHANGELOG.md DESTINATION ${doc_dir} COMPONENT dev)
install(DIRECTORY docs/ DESTINATION ${doc_dir} COMPONENT dev PATTERN target EXCLUDE)
# The changelog is above docs/ in the source tree, but is installed among its pages. The top README
# is not in this package, so links to it become plain text.
install(CODE "set(doc_dir \"${doc_dir}\")" CODE [=[
  cmake_path(ABSOLUTE_PATH doc_dir BASE_DIRECTORY "${CMAKE_INSTALL_PREFIX}/")
  file(GLOB_RECURSE pages "$ENV{DESTDIR}${doc_dir}/*.md")
  foreach(page IN LISTS pages)
    file(READ "${page}" text)
    string(REPLACE "](docs/" "](" text "${text}")
    string(REPLACE "](../../CHANGELOG.md" "](./../CHANGELOG.md" text "${text}")
    string(REPLACE "](../CHANGELOG.md" "](CHANGELOG.md" text "${text}")
    string(REGEX REPLACE "\\[README\\]\\([./]+README\\.md[^)]*\\)" "project's README" text "${text}")
    file(WRITE "${page}" "${text}")
  endforeach()
]=] COMPONENT dev)
