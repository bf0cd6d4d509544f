# The tiered workload of `torture sim`.
set(sources
  bucket_checks.cc
  elections.cc
  history.cc
  operations.cc
  processes.cc
  read_checks.cc
  replication.cc
  tiered_run.cc
  world.cc)
target_sources(oncelog_torture PRIVATE ${sources})
