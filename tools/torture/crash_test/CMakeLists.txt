# `oncelog torture run`: crash tests of other programs. One line per source.
foreach(row IN ITEMS "seccomp;seccomp.h" "dw;elfutils/libdwfl.h")
  list(POP_FRONT row name header)
  find_path(ONCELOG_${name}_INCLUDE_DIR ${header} REQUIRED)
  find_library(ONCELOG_${name}_LIBRARY ${name} REQUIRED)
endforeach()

add_library(oncelog_crash_test STATIC
  background_writeback.cc
  baseline.cc
  block_run.cc
  check_pool.cc
  check_probe.cc
  crash_test.cc
  gaps.cc
  kill_run.cc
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
  trace/sites.cc
  trace/stack.cc
  trace/symbol_names.cc
  trace/trace.cc)
target_include_directories(oncelog_crash_test SYSTEM PRIVATE
  ${ONCELOG_seccomp_INCLUDE_DIR} ${ONCELOG_dw_INCLUDE_DIR})
target_link_libraries(oncelog_crash_test
  PUBLIC oncelog_torture
  PRIVATE oncelog_build_flags fmt::fmt ${ONCELOG_seccomp_LIBRARY} ${ONCELOG_dw_LIBRARY})
