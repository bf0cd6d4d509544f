# `oncelog torture disk`: real file systems on recorded disks. Without libfuse3 it only says so.
pkg_check_modules(oncelog_fuse IMPORTED_TARGET fuse3>=3.12)

add_library(oncelog_torture_disk STATIC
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
  target_sources(oncelog_torture_disk PRIVATE fuse_server.cc)
  target_link_libraries(oncelog_torture_disk PRIVATE PkgConfig::oncelog_fuse)
else()
  target_sources(oncelog_torture_disk PRIVATE fuse_server_missing.cc)
endif()
target_include_directories(oncelog_torture_disk PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(oncelog_torture_disk PUBLIC oncelog_torture PRIVATE oncelog_build_flags)
