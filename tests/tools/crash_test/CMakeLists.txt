# `torture run` on small programs with known bugs.
if(ONCELOG_BUILD_TOOLS)
  # Without sanitizers, because LeakSanitizer cannot run under ptrace.
  add_executable(oncelog_sample_writer sample_writer.cc)
  target_compile_options(oncelog_sample_writer PRIVATE -O0 -g1)
  target_link_libraries(oncelog_sample_writer PRIVATE Threads::Threads)
  # Source lines must be found without this section, which clang does not write.
  add_custom_command(TARGET oncelog_sample_writer POST_BUILD
    COMMAND ${CMAKE_OBJCOPY} --remove-section=.debug_aranges $<TARGET_FILE:oncelog_sample_writer>
    VERBATIM)

  oncelog_add_tests(oncelog_crash_test_tests crash
    bug_kinds_test.cc
    causes_test.cc
    incomplete_test.cc
    modes_test.cc
    recorder_test.cc
    search_test.cc
    sibling_directories_test.cc)
  target_link_libraries(oncelog_crash_test_tests PRIVATE oncelog_crash_test oncelog_test_support)
  target_compile_definitions(oncelog_crash_test_tests PRIVATE
    ONCELOG_SAMPLE_WRITER="$<TARGET_FILE:oncelog_sample_writer>")
  add_dependencies(oncelog_crash_test_tests oncelog_sample_writer)
endif()
