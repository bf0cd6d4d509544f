# The broker of `oncelog serve` with real clients. What is not installed is skipped, with a line.
if(ONCELOG_BUILD_TOOLS)
  pkg_check_modules(oncelog_rdkafka QUIET IMPORTED_TARGET rdkafka++)
  set(rdkafka_sources
    rdkafka_client.cc
    rdkafka_test.cc
    status_page_test.cc
    under_fire_test.cc)
  if(NOT oncelog_rdkafka_FOUND)
    message(STATUS "librdkafka-dev is not installed: its tests are not built")
    set(rdkafka_sources)
  endif()
  oncelog_add_tests(oncelog_broker_clients_tests unit
    other_clients_test.cc
    running_broker.cc
    serve_options_test.cc
    serve_settings_test.cc
    ${rdkafka_sources})
  target_link_libraries(oncelog_broker_clients_tests PRIVATE oncelog_test_support GTest::gmock)
  target_compile_definitions(oncelog_broker_clients_tests PRIVATE
    ONCELOG_PROGRAM="$<TARGET_FILE:oncelog_program>")
  add_dependencies(oncelog_broker_clients_tests oncelog_program)
  if(oncelog_rdkafka_FOUND)
    target_link_libraries(oncelog_broker_clients_tests PRIVATE PkgConfig::oncelog_rdkafka)
  endif()
endif()
