# The target `packages`: three Debian packages and a tarball in <build>/packages. Unlike CPack's own
# target `package`, it builds the packaged programs and does not build the tests.
add_subdirectory(tools/common/standalone)
oncelog_install_program(_standalone COMPONENT standalone EXCLUDE_FROM_ALL)
oncelog_install_program(_debian COMPONENT debian EXCLUDE_FROM_ALL)
# The tarball contains these libraries, so it carries their licences.
set(licence_rule DESTINATION ${CMAKE_INSTALL_DOCDIR}/third-party COMPONENT standalone EXCLUDE_FROM_ALL)
foreach(name IN ITEMS liburing-dev libxxhash-dev liblz4-dev libzstd-dev zlib1g-dev libsnappy-dev
    libssl-dev libpcre2-dev libre2-dev libseccomp-dev libdw-dev libelf-dev liblzma-dev libbz2-dev
    libfuse3-dev libfmt-dev libcli11-dev nlohmann-json3-dev libstdc++6)
  install(FILES /usr/share/doc/${name}/copyright RENAME ${name} ${licence_rule})
endforeach()
install(FILES /usr/share/common-licenses/LGPL-2.1 /usr/share/common-licenses/Apache-2.0
  /usr/share/common-licenses/LGPL-3 /usr/share/common-licenses/GPL-3 ${licence_rule})
install(FILES /usr/share/doc/libabsl-dev/copyright RENAME libabsl-dev OPTIONAL ${licence_rule})
# So do the program's Debian package and the static C library, for these.
foreach(name IN ITEMS libre2-dev libabsl-dev libfuse3-dev libfmt-dev libcli11-dev nlohmann-json3-dev
    libstdc++6)
  install(FILES /usr/share/doc/${name}/copyright RENAME ${name} OPTIONAL
    DESTINATION ${CMAKE_INSTALL_DOCDIR}/third-party COMPONENT debian EXCLUDE_FROM_ALL)
endforeach()
foreach(name IN ITEMS liburing-dev libxxhash-dev liblz4-dev libzstd-dev zlib1g-dev libsnappy-dev)
  install(FILES /usr/share/doc/${name}/copyright RENAME ${name} OPTIONAL
    DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/doc/liboncelog-dev/third-party
    COMPONENT bindings EXCLUDE_FROM_ALL)
endforeach()

set(CPACK_GENERATOR DEB TGZ)
set(CPACK_SOURCE_GENERATOR "")
set(CPACK_VERBATIM_VARIABLES ON)
set(CPACK_PACKAGE_DIRECTORY ${PROJECT_BINARY_DIR}/packages)
set(CPACK_PACKAGE_FILE_NAME oncelog-${PROJECT_VERSION}-linux-${CMAKE_SYSTEM_PROCESSOR})
set(CPACK_PACKAGE_CONTACT "oncelog maintainers")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "storage engine for Apache Kafka partition directories")
set(CPACK_PACKAGE_CHECKSUM SHA256)
set(CPACK_STRIP_FILES ON)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS
  OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
set(CPACK_PROJECT_CONFIG_FILE ${CMAKE_CURRENT_LIST_DIR}/per-generator.cmake)
set(CPACK_PRE_BUILD_SCRIPTS ${CMAKE_CURRENT_LIST_DIR}/compress-man-pages.cmake
  ${CMAKE_CURRENT_LIST_DIR}/split-runtime.cmake)

set(CPACK_COMPONENTS_ALL debian runtime dev s3 sim bindings)
set(CPACK_COMPONENT_BINDINGS_GROUP library)
set(CPACK_COMPONENT_DEV_GROUP library)
set(CPACK_COMPONENT_S3_GROUP library)
set(CPACK_COMPONENT_SIM_GROUP library)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_GENERATE_SHLIBS ON)
set(CPACK_DEBIAN_PACKAGE_GENERATE_SHLIBS_POLICY ">=")
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)

set(CPACK_DEBIAN_DEBIAN_PACKAGE_NAME oncelog)
set(CPACK_DEBIAN_DEBIAN_PACKAGE_SECTION database)
set(CPACK_DEBIAN_DEBIAN_DESCRIPTION
  "Verifies, explains and repairs a broker's files without a JVM, and runs a\nbroker, alone or in a cluster.")
set(CPACK_DEBIAN_DEBIAN_PACKAGE_RECOMMENDS "libcurl4 (>= 7.88), librdkafka1 (>= 2.0)")
set(CPACK_DEBIAN_DEBIAN_PACKAGE_SUGGESTS "bash-completion, librocksdb-dev, libsqlite3-0")
set(CPACK_DEBIAN_DEBIAN_PACKAGE_CONTROL_EXTRA ${CMAKE_CURRENT_LIST_DIR}/prerm)

# Debian names a runtime package after its soname. Before 0.1.2 the library was in liboncelog-dev.
set(CPACK_DEBIAN_RUNTIME_PACKAGE_NAME liboncelog-c1)
set(CPACK_DEBIAN_RUNTIME_PACKAGE_SECTION libs)
set(CPACK_DEBIAN_RUNTIME_DESCRIPTION "The shared library of the C API, for programs that are linked with it.")
set(CPACK_DEBIAN_RUNTIME_PACKAGE_SUGGESTS "libcurl4 (>= 7.88), libssl3")
set(CPACK_DEBIAN_RUNTIME_PACKAGE_BREAKS "liboncelog-dev (<< 0.1.2)")
set(CPACK_DEBIAN_RUNTIME_PACKAGE_REPLACES "liboncelog-dev (<< 0.1.2)")

set(CPACK_DEBIAN_LIBRARY_PACKAGE_NAME liboncelog-dev)
set(CPACK_DEBIAN_LIBRARY_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_LIBRARY_DESCRIPTION
  "The static C and C++ libraries and their headers, the S3 client, the simulator,\nthe Rust crate, the Go module, and examples.")
string(JOIN ", " CPACK_DEBIAN_LIBRARY_PACKAGE_DEPENDS "liboncelog-c1 (= ${PROJECT_VERSION})"
  "liburing-dev (>= 2.3)" "libxxhash-dev (>= 0.8.0)" liblz4-dev libzstd-dev zlib1g-dev libisal-dev libsnappy-dev)
set(CPACK_DEBIAN_LIBRARY_PACKAGE_RECOMMENDS "pkg-config, g++")
include(CPack)

add_custom_target(packages
  COMMAND ${CMAKE_COMMAND} -E rm -rf ${CPACK_PACKAGE_DIRECTORY}
  COMMAND ${CMAKE_CPACK_COMMAND} --config ${PROJECT_BINARY_DIR}/CPackConfig.cmake
  COMMAND ${CMAKE_COMMAND} -E rm -rf ${CPACK_PACKAGE_DIRECTORY}/_CPack_Packages
  VERBATIM)
add_dependencies(packages oncelog_c_static)
foreach(program IN ITEMS oncelog_program ${ONCELOG_HELPER_PROGRAMS})
  add_dependencies(packages ${program}_debian ${program}_standalone)
endforeach()
