# The store workload of `torture sim`.
set(sources
  backup_steps.cc
  catalog_steps.cc
  directory_steps.cc
  disk_steps.cc
  group_steps.cc
  log_steps.cc
  reader_steps.cc
  records.cc
  restart_steps.cc
  step_dispatch.cc
  store_model.cc
  store_run.cc
  store_swarm.cc
  store_world.cc
  timeline.cc
  transaction_steps.cc)
target_sources(oncelog_torture PRIVATE ${sources})
