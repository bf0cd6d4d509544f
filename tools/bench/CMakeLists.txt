# `oncelog bench`: what measures must not be slow itself, so it is optimised like the library. Its
# objects are part of oncelog_tools. One line per source.
add_library(oncelog_bench_commands OBJECT
  append_command.cc
  append_load.cc
  append_loop.cc
  append_work.cc
  baseline.cc
  broker_command.cc
  compare_command.cc
  compare_reads.cc
  coordinator_command.cc
  disk_command.cc
  disk_facts.cc
  fetch_command.cc
  fetch_load.cc
  histogram.cc
  journal_load.cc
  kafka_peer.cc
  left_logs.cc
  load.cc
  load_arguments.cc
  recover_command.cc
  report.cc
  slow_disk.cc
  slow_disk_command.cc
  spinners.cc
  target.cc
  targets_append.cc
  targets_command.cc
  targets_fetch.cc
  targets_index.cc
  targets_journal.cc
  targets_open.cc
  targets_shards.cc
  targets_slow_disk.cc
  targets_upkeep.cc
  txn_command.cc)

# The program carries the Kafka peer's source, so building and installing it need no Java.
set(kafka_peer ${PROJECT_SOURCE_DIR}/bench/kafka/LogPeer.java)
file(READ ${kafka_peer} KAFKA_PEER_SOURCE)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${kafka_peer})
configure_file(kafka_peer_source.h.in generated/tools/bench/kafka_peer_source.h @ONLY)

target_include_directories(oncelog_bench_commands
  PRIVATE ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_BINARY_DIR}/generated)
target_link_libraries(oncelog_bench_commands
  PRIVATE oncelog oncelog_broker oncelog_sim oncelog_torture_disk oncelog_build_flags
    fmt::fmt CLI11::CLI11)
if(ONCELOG_PRECOMPILE)
  target_precompile_headers(oncelog_bench_commands PRIVATE ${ONCELOG_COMMON_HEADERS} <chrono> <filesystem>)
endif()
