# `oncelog bench`. One line per source.
#
# This folder has the sub-commands. They use, lowest first:
#   measure/    the load generator, histograms, interleaved rounds and shared options
#   workloads/  the appends, fetches and recoveries that are timed
#   peers/      the programs that oncelog is compared with
#   host/       the disk's properties and counters, a slow disk and competing processes
#   stalls/     the observer that finds the causes of slow operations
#   report/     text, JSON and HTML reports, their limits, and the loop over rates and rounds
#   e2e/        producers and consumers of the library and of brokers, for `oncelog bench e2e`
#   targets/    the performance targets of `oncelog bench targets`

# `bench mixed` and the sources that it needs. `./run bench mixed` builds only these.
add_library(oncelog_bench_base STATIC
  host/device_counters.cc
  host/disk_facts.cc
  measure/histogram.cc
  measure/load.cc
  measure/slow_operations.cc
  measure/tail.cc
  measure/timeline.cc
  mixed_command.cc
  report/device_usage.cc
  report/environment.cc
  report/load_arguments.cc
  report/report.cc
  report/report_page.cc
  report/saved_report.cc
  report/series.cc
  report/tail_text.cc
  report/verdict.cc
  report/workload.cc
  stalls/attribution.cc
  stalls/control_groups.cc
  stalls/machine_probe.cc
  stalls/observer.cc
  stalls/stall.cc
  stalls/store_activity.cc
  stalls/window_history.cc
  workloads/append_load.cc
  workloads/append_work.cc
  workloads/bare_device.cc
  workloads/batch_cycle.cc
  workloads/crashed_logs.cc
  workloads/fetch_caller.cc
  workloads/mixed_load.cc)
target_link_libraries(oncelog_bench_base PUBLIC oncelog_cli_base oncelog_html oncelog_mounts)
oncelog_use_precompiled(oncelog_tools_headers oncelog_bench_base)

add_executable(oncelog_bench_mixed mixed_main.cc)
set_target_properties(oncelog_bench_mixed PROPERTIES OUTPUT_NAME oncelog-bench-mixed)
target_link_libraries(oncelog_bench_mixed PRIVATE oncelog_bench_base)

if(NOT ONCELOG_WITH_BENCH)
  set_target_properties(oncelog_bench_base oncelog_bench_mixed PROPERTIES EXCLUDE_FROM_ALL ON)
  return()
endif()

add_library(oncelog_bench_commands STATIC
  append_command.cc
  bench_command.cc
  broker_command.cc
  compare_append_latency.cc
  compare_command.cc
  compare_event_store.cc
  compare_fetch_latency.cc
  compare_many_logs.cc
  compare_restart.cc
  coordinator_command.cc
  disk_command.cc
  e2e/endpoint_choice.cc
  e2e/kafka_endpoint.cc
  e2e/library_endpoint.cc
  e2e/pipeline.cc
  e2e/record_stream.cc
  e2e/serve_process.cc
  e2e_command.cc
  fetch_command.cc
  host/disk_model.cc
  host/disk_options.cc
  host/loop_settings.cc
  host/slow_disk.cc
  host/spinners.cc
  measure/run_figures.cc
  peers/baseline.cc
  peers/group_peers.cc
  peers/kafka_peer.cc
  recover_command.cc
  report/limits.cc
  report/round_figures.cc
  report/sweep.cc
  report_command.cc
  slow_disk_command.cc
  targets/cloud_disk_run.cc
  targets/restart_run.cc
  targets/target.cc
  targets/targets_append.cc
  targets/targets_cloud_disk.cc
  targets/targets_fetch.cc
  targets/targets_index.cc
  targets/targets_journal.cc
  targets/targets_maintenance.cc
  targets/targets_many_logs.cc
  targets/targets_open.cc
  targets/targets_restart.cc
  targets/targets_shards.cc
  targets/targets_slow_disk.cc
  targets_command.cc
  txn_command.cc
  values_command.cc
  workloads/broker_callers.cc
  workloads/broker_topic.cc
  workloads/broker_versions.cc
  workloads/cache_evictor.cc
  workloads/cold_work.cc
  workloads/compare_reads.cc
  workloads/copy_job.cc
  workloads/event_script.cc
  workloads/event_store.cc
  workloads/fill_log.cc
  workloads/journal_progress.cc
  workloads/keyed_log.cc
  workloads/many_logs.cc
  workloads/timed_fetches.cc
  workloads/value_lines.cc)

pkg_check_modules(oncelog_fuse IMPORTED_TARGET GLOBAL fuse3>=3.12)
if(oncelog_fuse_FOUND)
  target_sources(oncelog_bench_commands PRIVATE host/disk_server.cc)
  target_link_libraries(oncelog_bench_commands PRIVATE PkgConfig::oncelog_fuse)
else()
  target_sources(oncelog_bench_commands PRIVATE host/disk_server_missing.cc)
endif()

# The program carries the Kafka peer's source, so building and installing it need no Java.
set(kafka_peer ${PROJECT_SOURCE_DIR}/bench/kafka/LogPeer.java)
file(READ ${kafka_peer} KAFKA_PEER_SOURCE)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${kafka_peer})
configure_file(peers/kafka_peer_source.h.in
  generated/tools/bench/peers/kafka_peer_source.h @ONLY)

target_include_directories(oncelog_bench_commands PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/generated)
target_link_libraries(oncelog_bench_commands
  PUBLIC oncelog_bench_base oncelog_broker oncelog_cli oncelog_disk)
oncelog_use_precompiled(oncelog_tools_headers oncelog_bench_commands)
