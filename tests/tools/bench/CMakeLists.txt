# The measuring tool. Its tests run each command for a moment and assert no times.
if(ONCELOG_BUILD_TOOLS)
  oncelog_add_tests(oncelog_bench_tests unit
    append_load_test.cc
    attribution_test.cc
    broker_command_test.cc
    cache_evictor_test.cc
    cold_work_test.cc
    command_test.cc
    compare_rounds_test.cc
    device_usage_test.cc
    mixed_command_test.cc
    disk_facts_test.cc
    disk_model_test.cc
    e2e_command_test.cc
    event_store_test.cc
    fetch_latency_test.cc
    fixed_rate_test.cc
    histogram_test.cc
    limits_test.cc
    load_test.cc
    many_logs_test.cc
    observer_test.cc
    record_stream_test.cc
    record_values_test.cc
    report_test.cc
    slow_disk_test.cc
    sweep_test.cc
    tail_report_test.cc
    verdict_test.cc)
  target_link_libraries(oncelog_bench_tests PRIVATE oncelog_tools oncelog_test_support)
  target_compile_definitions(oncelog_bench_tests PRIVATE
    ONCELOG_PROGRAM="$<TARGET_FILE:oncelog_program>")
  add_dependencies(oncelog_bench_tests oncelog_program oncelog_baseline)
endif()
