# The fuzzers bring the broker without the program, which is enough for the tests of its parsers.
if(ONCELOG_BUILD_FUZZ AND NOT ONCELOG_BUILD_TOOLS)
  oncelog_add_tests(oncelog_parser_tests unit
    captured_test.cc sim_broker.cc stream_test.cc wire_test.cc)
  target_link_libraries(oncelog_parser_tests PRIVATE oncelog_broker oncelog_sim)
endif()

# The broker of `oncelog serve`, without sockets, on the simulated machine.
if(ONCELOG_BUILD_TOOLS)
  oncelog_add_tests(oncelog_broker_tests unit
    adopted_topics_test.cc
    captured_test.cc
    data_directories_test.cc
    excess_test.cc
    fetch_session_test.cc
    journal_test.cc
    log_rate_limit_test.cc
    network_threads_test.cc
    overload_test.cc
    pipelining_test.cc
    produce_fetch_test.cc
    producer_window_test.cc
    refused_batches_test.cc
    recent_versions_test.cc
    rejection_log_test.cc
    server_test.cc
    session_test.cc
    shares_test.cc
    sim_broker.cc
    stream_test.cc
    topics_test.cc
    transactions_test.cc
    wire_test.cc)
  target_link_libraries(oncelog_broker_tests PRIVATE oncelog_tools)
  oncelog_add_tests(oncelog_topics_tests unit
    ../metadata/cluster_metadata_test.cc
    ../metadata/topic_copies_test.cc
    consumer_protocol_test.cc
    group_offsets_test.cc
    scale_test.cc
    settings_test.cc
    sim_broker.cc
    stray_partitions_test.cc
    topic_atomicity_test.cc
    topic_startup_test.cc)
  target_link_libraries(oncelog_topics_tests PRIVATE oncelog_broker oncelog_sim oncelog_test_support)
  oncelog_add_tests(oncelog_topics_tests unit
    corrupt_topics_test.cc
    earlier_files_test.cc
    flipped_bits_test.cc
  progress_watch_test.cc
    sim_broker.cc)
  target_link_libraries(oncelog_topics_tests PRIVATE
    oncelog_broker oncelog_sim oncelog_test_support GTest::gmock)
  target_compile_definitions(oncelog_topics_tests PRIVATE ONCELOG_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
  oncelog_add_tests(oncelog_topic_settings_tests unit
    settings_alternation_test.cc
    settings_copies_test.cc
    sim_broker.cc)
  target_link_libraries(oncelog_topic_settings_tests PRIVATE oncelog_tools oncelog_test_support)
  oncelog_add_tests(oncelog_topics_tests unit
    monitoring_test.cc
    request_cost_test.cc
    sim_broker.cc
    topic_batch_test.cc
    waiting_fetch_test.cc)
  target_link_libraries(oncelog_topics_tests PRIVATE
    oncelog_tools oncelog_test_support GTest::gmock)
  oncelog_add_tests(oncelog_topics_tests unit
    sim_broker.cc
    slow_bucket_test.cc
    tiered_storage_test.cc)
  target_link_libraries(oncelog_topics_tests PRIVATE oncelog_broker oncelog_sim GTest::gmock)
endif()
