# `oncelog torture disk`: real file systems on recorded disks. ../crash_test lists the recorder.
target_sources(oncelog_torture PRIVATE
  crash_checker.cc
  failure_history.cc
  recording.cc
  report.cc
  run.cc
  table.cc
  table_cases.cc
  txn_rounds.cc
  worker.cc
  workload_settings.cc
  writer.cc)
