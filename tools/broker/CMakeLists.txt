# `oncelog serve`: the broker. A library of its own, with what it needs of the tools, so that it can be
# fuzzed without them. One line per source.
find_package(fmt REQUIRED)
find_package(OpenSSL 3.0 REQUIRED)

add_subdirectory(${PROJECT_SOURCE_DIR}/tools/common common)

add_library(oncelog_broker STATIC
  ../common/terminal.cc
  ../metadata/cluster_metadata.cc
  ../metadata/expected_partitions.cc
  ../metadata/member_marker.cc
  ../metadata/metadata_layouts.cc
  ../metadata/metadata_record.cc
  ../metadata/metadata_replayer.cc
  ../metadata/security_encoding.cc
  ../metadata/security_file.cc
  ../metadata/security_storage.cc
  ../metadata/stored_topic_config.cc
  ../metadata/topic_catalog.cc
  ../metadata/topic_copies.cc
  ../metadata/topic_file.cc
  ../metadata/topic_id.cc
  apis.cc
  arrivals.cc
  batched.cc
  bound_setting.cc
  broker.cc
  broker_settings.cc
  client.cc
  config_changes.cc
  configs.cc
  connection.cc
  data_directories.cc
  delete_records.cc
  event_log.cc
  fetch.cc
  follower_fetch.cc
  frame_reader.cc
  groups/apis.cc
  groups/group.cc
  groups/group_join.cc
  groups/groups.cc
  groups/offset_apis.cc
  leadership.cc
  listener_settings.cc
  metadata.cc
  net/event_loop.cc
  net/log_rate_limit.cc
  net/output.cc
  net/stream.cc
  no_coordinator.cc
  offsets.cc
  partition_reader.cc
  produce.cc
  producers.cc
  protocol/wire.cc
  record_errors.cc
  rejection_log.cc
  replicas.cc
  request_memory.cc
  server.cc
  session.cc
  settings_reader.cc
  stray_partitions.cc
  topic_admin.cc
  topic_changes.cc
  topic_config.cc
  topic_log_options.cc
  topic_startup.cc
  topic_storage.cc
  topics.cc
  transactions.cc
  unauthenticated_connections.cc)
target_include_directories(oncelog_broker PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(oncelog_broker PUBLIC oncelog oncelog_json oncelog_build_flags fmt::fmt
  OpenSSL::SSL OpenSSL::Crypto)

add_subdirectory(authorization)
add_subdirectory(cluster)
add_subdirectory(control)
add_subdirectory(coordination)
add_subdirectory(replication)
add_subdirectory(sasl)
add_subdirectory(security)
add_subdirectory(tls)
