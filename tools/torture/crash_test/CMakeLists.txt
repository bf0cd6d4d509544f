# `oncelog torture run`: crash tests of other programs. One line per source.
foreach(row IN ITEMS "seccomp;seccomp.h" "dw;elfutils/libdwfl.h")
  list(POP_FRONT row name header)
  find_path(ONCELOG_${name}_INCLUDE_DIR ${header} REQUIRED)
  find_library(ONCELOG_${name}_LIBRARY ${name} REQUIRED)
endforeach()

add_library(oncelog_crash_test STATIC
  background_writeback.cc
  block_run.cc
  crash_test.cc
  kill_run.cc
  process/shell_job.cc
  recorder/data_calls.cc
  recorder/fault_injector.cc
  recorder/name_calls.cc
  recorder/recorder.cc
  recorder/system_calls.cc
  recorder/trace_builder.cc
  recorder/tracee.cc
  recorder/tracer.cc
  recorder/unwinder.cc
  report/html_page.cc
  report/report.cc
  search/crash_state.cc
  search/diagnosis.cc
  search/plan.cc
  search/timeline.cc
  session.cc
  state_checker.cc
  system_call_run.cc
  trace/directory.cc
  trace/file_tree.cc
  trace/stack.cc
  trace/trace.cc)
target_include_directories(oncelog_crash_test SYSTEM PRIVATE
  ${ONCELOG_seccomp_INCLUDE_DIR} ${ONCELOG_dw_INCLUDE_DIR})
target_link_libraries(oncelog_crash_test
  PUBLIC oncelog_torture
  PRIVATE oncelog_build_flags fmt::fmt ${ONCELOG_seccomp_LIBRARY} ${ONCELOG_dw_LIBRARY})
