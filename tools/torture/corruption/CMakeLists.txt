# The corruption workload of `torture sim`.
set(sources
  checks.cc
  corrupt_steps.cc
  corruption_run.cc
  file_faults.cc
  internal_writes.cc
  log_model.cc
  log_writes.cc
  offline_repair.cc
  operations.cc
  restart.cc
  segment_replacement.cc
  world.cc)
target_sources(oncelog_torture PRIVATE ${sources})
