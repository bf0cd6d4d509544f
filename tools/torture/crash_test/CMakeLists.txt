# `oncelog torture run`: crash tests of other programs. One line per source.
foreach(row IN ITEMS "seccomp;seccomp.h" "dw;elfutils/libdwfl.h")
  list(POP_FRONT row name header)
  find_path(ONCELOG_${name}_INCLUDE_DIR ${header} REQUIRED)
  find_library(ONCELOG_${name}_LIBRARY ${name} REQUIRED)
endforeach()

# Recorded disks, which `torture disk` uses too. Without libfuse3 they report that it is missing.
add_library(oncelog_block_recorder STATIC
  ../disk/block_log.cc
  ../disk/disks.cc
  ../disk/folder.cc
  ../disk/log_file.cc
  ../disk/power_loss.cc
  ../disk/protocol.cc
  ../disk/recorder.cc
  ../disk/sparse_disk.cc
  ../disk/test_bed.cc)
target_link_libraries(oncelog_block_recorder PUBLIC oncelog_disk oncelog_process
  PRIVATE oncelog_build_flags)
if(oncelog_fuse_FOUND)
  target_sources(oncelog_block_recorder PRIVATE ../disk/fuse_server.cc)
  target_link_libraries(oncelog_block_recorder PRIVATE PkgConfig::oncelog_fuse)
else()
  target_sources(oncelog_block_recorder PRIVATE ../disk/fuse_server_missing.cc)
endif()

add_library(oncelog_crash_test STATIC
  ../commands/history_option.cc
  ../commands/progress_line.cc
  ../commands/torture_run_command.cc
  background_writeback.cc
  baseline.cc
  block_run.cc
  check_pool.cc
  check_probe.cc
  crash_test.cc
  gaps.cc
  kill_run.cc
  probe_states.cc
  process/shell_job.cc
  recorder/data_calls.cc
  recorder/fault_injector.cc
  recorder/held_threads.cc
  recorder/name_calls.cc
  recorder/recorder.cc
  recorder/slow_syncs.cc
  recorder/sync_calls.cc
  recorder/system_calls.cc
  recorder/trace_builder.cc
  recorder/tracee.cc
  recorder/tracer.cc
  recorder/unwinder.cc
  recovery_search.cc
  report/html_page.cc
  report/report.cc
  search/causes.cc
  search/crash_state.cc
  search/diagnosis.cc
  search/losses.cc
  search/pairs.cc
  search/plan.cc
  search/reduction.cc
  search/subsets.cc
  search/timeline.cc
  session.cc
  state_checker.cc
  system_call_run.cc
  trace/directory.cc
  trace/file_tree.cc
  trace/owner_access.cc
  trace/sibling_directories.cc
  trace/sites.cc
  trace/stack.cc
  trace/symbol_names.cc
  trace/trace.cc)
target_include_directories(oncelog_crash_test SYSTEM PRIVATE
  ${ONCELOG_seccomp_INCLUDE_DIR} ${ONCELOG_dw_INCLUDE_DIR})
target_link_libraries(oncelog_crash_test
  PUBLIC oncelog_block_recorder oncelog_cli_base oncelog_html oncelog_sim
  PRIVATE oncelog_build_flags fmt::fmt ${ONCELOG_seccomp_LIBRARY} ${ONCELOG_dw_LIBRARY})
oncelog_use_precompiled(oncelog_tools_headers oncelog_block_recorder oncelog_crash_test)

# The program of `./run torture run`. Linked as files, the archives do not bring liboncelog.a, and
# with OPTIMIZE_DEPENDENCIES they do not wait for it. Code in them can call only oncelog_base.
set(archives oncelog_crash_test oncelog_block_recorder oncelog_cli_base oncelog_disk oncelog_html
  oncelog_json oncelog_process oncelog_sim)
set_target_properties(${archives} PROPERTIES OPTIMIZE_DEPENDENCIES ON)
list(TRANSFORM archives REPLACE ".+" "$<TARGET_FILE:\\0>" OUTPUT_VARIABLE files)
add_executable(oncelog_torture_run ../commands/torture_run_main.cc)
set_target_properties(oncelog_torture_run PROPERTIES OUTPUT_NAME oncelog-torture-run)
add_dependencies(oncelog_torture_run ${archives})
target_include_directories(oncelog_torture_run PRIVATE
  $<TARGET_PROPERTY:oncelog,INCLUDE_DIRECTORIES>)
target_link_libraries(oncelog_torture_run PRIVATE ${files} oncelog_base oncelog_build_flags
  oncelog::dependencies fmt::fmt Threads::Threads ${ONCELOG_seccomp_LIBRARY} ${ONCELOG_dw_LIBRARY}
  $<TARGET_NAME_IF_EXISTS:PkgConfig::oncelog_fuse>)
