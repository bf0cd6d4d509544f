# Brokers and a model of the controller in the simulator. The broker's tests use them too.
target_sources(oncelog_torture PRIVATE
  controller/broker_sessions.cc
  controller/controller_model.cc
  controller/election.cc
  controller/model_log.cc
  controller/model_requests.cc
  controller/record_encoder.cc
  machines/broker_machine.cc
  machines/controller_nodes.cc
  machines/sim_cluster.cc
  machines/sim_network.cc
  machines/timed_io.cc)

# `oncelog torture cluster`.
set(sources
  bucket_faults.cc
  cluster_backup.cc
  cluster_client.cc
  cluster_faults.cc
  cluster_run.cc
  commit_steps.cc
  file_damage.cc
  group_members.cc
  ledger.cc
  log_audit.cc
  log_operations.cc
  lost_future.cc
  new_epoch_damage.cc
  offset_committer.cc
  partition_reader.cc
  planted_cluster_faults.cc
  plain_producers.cc
  record_deletions.cc
  replica_watch.cc
  scenario.cc
  sequence_probes.cc
  tiering_recovery.cc
  tiering_switches.cc
  tiering_watch.cc
  transactional_client.cc
  vault.cc)
target_sources(oncelog_torture PRIVATE ${sources})
target_link_libraries(oncelog_torture PUBLIC oncelog_broker)
