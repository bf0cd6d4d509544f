# The broker, without its command line, so that it can be fuzzed alone. One line per source.
find_package(fmt REQUIRED)
find_package(OpenSSL 3.0 REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(oncelog_pcre2 REQUIRED IMPORTED_TARGET GLOBAL libpcre2-32)
# Not pkg_check_modules, whose many queries take a minute to resolve RE2's Abseil modules.
if(NOT ONCELOG_RE2_LIBRARY)
  pkg_get_variable(re2_libdir re2 libdir)
  pkg_get_variable(re2_includedir re2 includedir)
endif()
find_path(ONCELOG_RE2_INCLUDE_DIR re2/re2.h HINTS ${re2_includedir} REQUIRED)
find_library(ONCELOG_RE2_LIBRARY re2 HINTS ${re2_libdir} REQUIRED)
set(re2 ${ONCELOG_RE2_LIBRARY})
if(re2 MATCHES "\\.a$")  # an archive does not bring its dependencies
  pkg_check_modules(oncelog_re2 REQUIRED re2)
  set(re2 ${oncelog_re2_LINK_LIBRARIES})
endif()

add_library(oncelog_broker STATIC
  authorization/access.cc
  authorization/config_rules.cc
  authorization/group_rules.cc
  authorization/metadata_rules.cc
  authorization/record_rules.cc
  authorization/topic_rules.cc
  authorization/transaction_rules.cc
  broker.cc
  cluster/cluster_topics.cc
  cluster/copy_watch.cc
  cluster/damaged_copies.cc
  cluster/health_table.cc
  cluster/member.cc
  cluster/member_directories.cc
  cluster/member_health.cc
  cluster/moves_file.cc
  cluster/range_fetcher.cc
  cluster/repair_budget.cc
  cluster/replica_logs.cc
  cluster/replica_placement.cc
  cluster/segment_repairs.cc
  cluster/startup_health.cc
  cluster/upload_gate.cc
  cluster/uploaded_copies.cc
  controller_client/controller_channel.cc
  controller_client/controller_quorum.cc
  controller_client/directory_assigner.cc
  controller_client/features.cc
  controller_client/fetched_metadata.cc
  controller_client/forwarder.cc
  controller_client/lifecycle.cc
  controller_client/metadata_follower.cc
  controller_client/producer_id_blocks.cc
  coordination/add_partitions.cc
  coordination/cluster_coordination.cc
  coordination/coordinated_partitions.cc
  coordination/deleted_topic_offsets.cc
  coordination/internal_topics.cc
  coordination/java_topics.cc
  coordination/local_coordination.cc
  coordination/markers.cc
  coordination/mode.cc
  coordination/routing.cc
  coordination/write_verifier.cc
  groups/change_queue.cc
  groups/consumer_group.cc
  groups/group.cc
  groups/group_join.cc
  groups/groups.cc
  groups/topic_pattern.cc
  groups/rules/assignors.cc
  groups/rules/classic_members.cc
  groups/rules/consumer_queries.cc
  groups/rules/consumer_records.cc
  groups/rules/consumer_state.cc
  groups/rules/heartbeats.cc
  groups/rules/rebalance.cc
  groups/rules/topic_hashes.cc
  handlers/admin/cluster_admin_apis.cc
  handlers/admin/configs.cc
  handlers/admin/forwarded_requests.cc
  handlers/admin/log_dirs.cc
  handlers/admin/metadata.cc
  handlers/admin/topic_admin.cc
  handlers/coordinators/consumer_apis.cc
  handlers/coordinators/group_apis.cc
  handlers/coordinators/multi_key_requests.cc
  handlers/coordinators/no_coordinator.cc
  handlers/coordinators/offset_apis.cc
  handlers/coordinators/producers.cc
  handlers/coordinators/transactions.cc
  handlers/records/batch_growth.cc
  handlers/records/delete_records.cc
  handlers/records/fetch.cc
  handlers/records/fetch_examiner.cc
  handlers/records/fetch_session.cc
  handlers/records/list_offsets.cc
  handlers/records/partition_reader.cc
  handlers/records/produce.cc
  handlers/records/record_errors.cc
  handlers/records/share_refusal.cc
  handlers/security/acl_apis.cc
  handlers/security/quota_apis.cc
  handlers/security/scram_apis.cc
  net/address_book.cc
  net/event_log.cc
  net/event_loop.cc
  net/line_writer.cc
  net/log_rate_limit.cc
  net/network_threads.cc
  net/progress_watch.cc
  net/output.cc
  net/resolver.cc
  net/socket_network.cc
  net/stream.cc
  node/node.cc
  protocol/error_names.cc
  protocol/messages/quorum.cc
  protocol/wire.cc
  replication/copy_source_check.cc
  replication/fetcher.cc
  replication/follower_role.cc
  replication/in_sync_times.cc
  replication/isr_updater.cc
  replication/kept_records.cc
  replication/leader_role.cc
  replication/leadership.cc
  replication/offset_waiters.cc
  replication/remote_takeover.cc
  replication/replica.cc
  replication/replica_condition.cc
  replication/replica_manager.cc
  replication/rules/follower_rules.cc
  replication/rules/health_rules.cc
  replication/rules/leader_state.cc
  replication/rules/throttle.cc
  replication/rules/tiering_exit_rules.cc
  replication/stall_watch.cc
  replication/survey_role.cc
  replication/tiering_exit.cc
  requests/copied_records.cc
  requests/disk_backlog.cc
  requests/frame.cc
  requests/peer.cc
  requests/refused_batches.cc
  requests/rejection_log.cc
  requests/request_memory.cc
  sasl/authentication_log.cc
  sasl/mechanism_client.cc
  sasl/mechanism_server.cc
  sasl/sasl_network.cc
  sasl/scram.cc
  sasl/scram_messages.cc
  security/acl_host.cc
  security/acl_set.cc
  security/denial_log.cc
  security/security_changes.cc
  security/security_state.cc
  server/apis.cc
  server/authenticator.cc
  server/client.cc
  server/connection.cc
  server/frame_reader.cc
  server/request_buffer.cc
  server/server.cc
  server/session.cc
  server/unauthenticated_connections.cc
  settings/bound_setting.cc
  settings/broker_settings.cc
  settings/cluster_settings.cc
  settings/config_changes.cc
  settings/directory_settings.cc
  settings/dynamic_setting_names.cc
  settings/dynamic_settings.cc
  settings/dynamic_trust.cc
  settings/group_settings.cc
  settings/jaas.cc
  settings/listener_security.cc
  settings/listener_settings.cc
  settings/other_voters.cc
  settings/remote_settings.cc
  settings/replica_config.cc
  settings/security_setting_names.cc
  settings/security_settings.cc
  settings/settings_reader.cc
  tls/certificate.cc
  tls/client_hello_limit.cc
  tls/distinguished_name.cc
  tls/java_pattern.cc
  tls/java_syntax.cc
  tls/openssl.cc
  tls/pem.cc
  tls/pkcs12.cc
  tls/principal_mapper.cc
  tls/stores.cc
  tls/tls_context.cc
  tls/tls_errors.cc
  tls/tls_reloader.cc
  tls/tls_stream.cc
  tls/tls_versions.cc
  tls/unicode.cc
  topics/arrivals.cc
  topics/bucket_heartbeat.cc
  topics/data_directories.cc
  topics/descriptor_budget.cc
  topics/local_image.cc
  topics/partition_logs.cc
  topics/recreated_partitions.cc
  topics/remote_deletions.cc
  topics/scrubber.cc
  topics/stray_partitions.cc
  topics/tiered_config.cc
  topics/topic_changes.cc
  topics/topic_config.cc
  topics/topic_log_options.cc
  topics/topic_settings.cc
  topics/topic_startup.cc
  topics/topic_storage.cc
  topics/topics.cc)
target_include_directories(oncelog_broker PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(oncelog_broker PUBLIC oncelog oncelog_json oncelog_build_flags fmt::fmt
  OpenSSL::SSL OpenSSL::Crypto
  PRIVATE oncelog_process oncelog_s3 PkgConfig::oncelog_pcre2 ${re2} oncelog::dependencies)
target_include_directories(oncelog_broker SYSTEM PRIVATE ${ONCELOG_RE2_INCLUDE_DIR})
target_compile_definitions(oncelog_broker PRIVATE PCRE2_CODE_UNIT_WIDTH=32)
target_link_libraries(oncelog_broker PUBLIC oncelog_metadata)
