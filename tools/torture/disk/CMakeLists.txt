# `oncelog torture disk`: real file systems on recorded disks. Without libfuse3 it only says so.
pkg_check_modules(oncelog_fuse IMPORTED_TARGET GLOBAL fuse3>=3.12)

target_sources(oncelog_torture PRIVATE
  block_log.cc
  crash_checker.cc
  disks.cc
  failure_history.cc
  folder.cc
  log_file.cc
  power_loss.cc
  protocol.cc
  recorder.cc
  recording.cc
  report.cc
  run.cc
  sparse_disk.cc
  stop.cc
  table.cc
  table_cases.cc
  test_bed.cc
  txn_rounds.cc
  worker.cc
  workload_settings.cc
  writer.cc)
if(oncelog_fuse_FOUND)
  target_sources(oncelog_torture PRIVATE fuse_server.cc)
  target_link_libraries(oncelog_torture PRIVATE PkgConfig::oncelog_fuse)
else()
  target_sources(oncelog_torture PRIVATE fuse_server_missing.cc)
endif()
