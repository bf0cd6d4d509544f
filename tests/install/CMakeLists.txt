# The installed library and program, used from outside the project. packages.sh, debian.sh,
# cargo_git.sh, conan.sh and fetch_content/check.sh are steps of .ci/run.
if(NOT ONCELOG_INSTALL OR ONCELOG_SANITIZE OR CMAKE_CROSSCOMPILING)
  return()
endif()

function(oncelog_add_install_test name script)
  add_test(NAME Install.${name} WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${PROJECT_BINARY_DIR} ${ARGN})
  set_tests_properties(Install.${name} PROPERTIES LABELS install TIMEOUT ${ONCELOG_TEST_TIMEOUT_S})
  if(Install.${name} MATCHES "${ONCELOG_LONG_TESTS}")
    set_property(TEST Install.${name} APPEND PROPERTY LABELS long)
  endif()
endfunction()

oncelog_add_install_test(AnOutsiderBuildsAgainstThePackage consumer/check.sh)
oncelog_add_install_test(TheExamplesBuildAndRun with_prefix.sh dev ./examples.sh c epoll)
oncelog_add_install_test(TheOutboxExampleStaysExactUnderKills with_prefix.sh dev ./examples.sh outbox)
oncelog_add_install_test(TheExampleBrokerKeepsTransactionsExactUnderKills with_prefix.sh dev
  ./single_broker/check.sh)
set_tests_properties(Install.TheExampleBrokerKeepsTransactionsExactUnderKills PROPERTIES
  SKIP_RETURN_CODE 77)
oncelog_add_install_test(ProgramsUseEveryNewCall with_prefix.sh dev ./calls/check.sh)
oncelog_add_install_test(HeadersStateTheirStability with_prefix.sh dev,s3,sim ./headers.sh stability)
oncelog_add_install_test(VersionMacrosMatchTheProject with_prefix.sh dev
  ./headers.sh version ${PROJECT_VERSION})
oncelog_add_install_test(AnOldStandardGetsOneClearError with_prefix.sh dev,s3,sim
  ./headers.sh old_standard)
oncelog_add_install_test(HeadersAcceptTheStandardsThatTheyDid with_prefix.sh dev
  ./headers.sh accepted_standards)
oncelog_add_install_test(AnOldCompilerIsRefused requirements.sh old_compiler)
oncelog_add_install_test(BuildJobsFitTheMemoryLimit requirements.sh memory_limit)
oncelog_add_install_test(ArgumentsOfTestKeepLongAndShortTestsApart scripts.sh test_selection)
if(ONCELOG_BUILD_TOOLS)
  if(ONCELOG_WITH_BROKER)
    oncelog_add_install_test(RunAddsPartsAndCompilesNothingTwice scripts.sh parts)
  endif()
  oncelog_add_install_test(OldLibrariesAreRefused requirements.sh old_libraries)
  if(ONCELOG_CURL_INCLUDE_DIR)
    oncelog_add_install_test(AnOldLibcurlDisablesOnlyS3 requirements.sh old_libcurl)
    oncelog_add_install_test(S3NamesAHashThatLibcryptoLacks requirements.sh unusable_libcrypto)
  endif()
  # The program as ONCELOG_WITH_BROKER=OFF links it, from the objects of this build.
  add_executable(oncelog_without_broker
    ${PROJECT_SOURCE_DIR}/tools/cli/main.cc ${PROJECT_SOURCE_DIR}/tools/cli/omitted_commands.cc)
  target_link_libraries(oncelog_without_broker PRIVATE oncelog_cli)
  oncelog_add_install_test(TheProgramBuildsWithoutTheBroker without_broker.sh
    $<TARGET_FILE:oncelog_without_broker>)
  add_test(NAME Install.TheDemoRunsWithoutTheOtherCommands COMMAND oncelog_demo demo --seconds 1)
  set_tests_properties(Install.TheDemoRunsWithoutTheOtherCommands PROPERTIES
    LABELS install TIMEOUT ${ONCELOG_TEST_TIMEOUT_S})
  oncelog_add_install_test(TheCrashTesterRunsWithoutTheEngine small_programs.sh torture_run
    $<TARGET_FILE:oncelog_torture_run>)
  oncelog_add_install_test(TheMixedBenchmarkRunsWithoutTheBroker small_programs.sh bench_mixed
    $<TARGET_FILE:oncelog_bench_mixed>)
  oncelog_add_install_test(TheCommandsFindTheirHelpers with_prefix.sh tools ./program.sh)
  oncelog_add_install_test(ManPagesAndCompletionMatchTheHelp with_prefix.sh tools ./manual.sh)
  foreach(part IN ITEMS counter sqlite outbox outbox_per_log two_phase two_phase_per_log lines
      blocks simulator)
    oncelog_add_install_test(CrashGuide.${part} with_prefix.sh dev,sim,tools ./crash_guide.sh ${part})
    set_tests_properties(Install.CrashGuide.${part} PROPERTIES SKIP_RETURN_CODE 77)
  endforeach()
endif()
