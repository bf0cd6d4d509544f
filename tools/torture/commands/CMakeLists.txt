# The sub-commands of `oncelog torture`. One line per source.
add_library(oncelog_torture_commands STATIC
  guarantee_report.cc
  seed_range.cc
  torture_cluster_command.cc
  torture_command.cc
  torture_disk_command.cc
  torture_disk_report.cc
  torture_full_command.cc
  torture_html.cc
  torture_kill_command.cc
  torture_power_command.cc
  torture_report.cc
  torture_self_test.cc
  torture_txn_command.cc)
target_link_libraries(oncelog_torture_commands
  PUBLIC oncelog_cli oncelog_torture PRIVATE oncelog_crash_test)
