# `oncelog torture disk`: real file systems on recorded disks. Without libfuse3 it only says so.
pkg_check_modules(oncelog_fuse IMPORTED_TARGET GLOBAL fuse3>=3.12)

target_sources(oncelog_torture PRIVATE
  block_log.cc
  cut.cc
  disks.cc
  examiner.cc
  failure_history.cc
  file_system.cc
  folder.cc
  lane.cc
  log_file.cc
  loop_device.cc
  packet.cc
  protocol_client.cc
  protocol_server.cc
  recorder.cc
  recording.cc
  report.cc
  rig.cc
  run.cc
  sandbox.cc
  sparse_disk.cc
  stop.cc
  table.cc
  table_cases.cc
  txn_rounds.cc
  world.cc
  writer.cc)
if(oncelog_fuse_FOUND)
  target_sources(oncelog_torture PRIVATE fuse_server.cc)
  target_link_libraries(oncelog_torture PRIVATE PkgConfig::oncelog_fuse)
else()
  target_sources(oncelog_torture PRIVATE fuse_server_missing.cc)
endif()
