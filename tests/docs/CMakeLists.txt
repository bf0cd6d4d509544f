# Compiles and runs the manual's examples, and checks its references.
oncelog_add_tests(oncelog_readme_tests unit
  broker_guide_test.cc killed_examples_test.cc monitoring_test.cc readme_test.cc references_test.cc)
add_executable(oncelog_readme_example ${PROJECT_SOURCE_DIR}/docs/examples/append_and_fetch.cc)
add_executable(oncelog_readme_billing ${PROJECT_SOURCE_DIR}/docs/examples/billing.cc)
add_executable(oncelog_readme_stock ${PROJECT_SOURCE_DIR}/docs/examples/stock.cc)
add_executable(oncelog_readme_coordinator ${PROJECT_SOURCE_DIR}/docs/examples/coordinator.cc)
set(broker_dir ${PROJECT_SOURCE_DIR}/docs/examples/broker)
add_library(oncelog_readme_broker STATIC ${broker_dir}/cluster.cc ${broker_dir}/partitions.cc
  ${broker_dir}/replication.cc ${broker_dir}/requests.cc)
# For the linter, which compiles copies of the sources.
target_include_directories(oncelog_readme_broker PUBLIC ${broker_dir})
add_executable(oncelog_readme_replicas ${broker_dir}/main.cc)
target_link_libraries(oncelog_readme_replicas PRIVATE oncelog_readme_broker)
target_link_libraries(oncelog_readme_tests PRIVATE oncelog_readme_broker)
foreach(example IN ITEMS oncelog_readme_example oncelog_readme_billing oncelog_readme_replicas
    oncelog_readme_broker oncelog_readme_coordinator oncelog_readme_stock)
  target_link_libraries(${example} PRIVATE oncelog oncelog_build_flags)
endforeach()
target_compile_definitions(oncelog_readme_tests PRIVATE
  ONCELOG_README_EXAMPLE="$<TARGET_FILE:oncelog_readme_example>"
  ONCELOG_README_BILLING="$<TARGET_FILE:oncelog_readme_billing>"
  ONCELOG_README_STOCK="$<TARGET_FILE:oncelog_readme_stock>"
  ONCELOG_README_COORDINATOR="$<TARGET_FILE:oncelog_readme_coordinator>"
  ONCELOG_README_REPLICAS="$<TARGET_FILE:oncelog_readme_replicas>")
add_dependencies(oncelog_readme_tests oncelog_readme_coordinator
  oncelog_readme_example oncelog_readme_billing oncelog_readme_stock oncelog_readme_replicas)
add_executable(oncelog_readme_ledger ${PROJECT_SOURCE_DIR}/docs/examples/job/main.cc)
target_include_directories(oncelog_readme_ledger PRIVATE ${PROJECT_SOURCE_DIR}/docs/examples/job)
target_link_libraries(oncelog_readme_ledger PRIVATE oncelog oncelog_build_flags)
target_sources(oncelog_readme_tests PRIVATE job_year_test.cc)
target_link_libraries(oncelog_readme_tests PRIVATE oncelog_sim)
target_compile_definitions(oncelog_readme_tests PRIVATE
  ONCELOG_README_LEDGER="$<TARGET_FILE:oncelog_readme_ledger>")
add_dependencies(oncelog_readme_tests oncelog_readme_ledger)
add_executable(oncelog_readme_hello ${PROJECT_SOURCE_DIR}/docs/examples/hello.cc)
add_executable(oncelog_event_store_example ${PROJECT_SOURCE_DIR}/docs/examples/event_store/main.cc)
target_include_directories(oncelog_event_store_example PRIVATE
  ${PROJECT_SOURCE_DIR}/docs/examples/event_store)
foreach(example IN ITEMS oncelog_readme_hello oncelog_event_store_example)
  set_target_properties(${example} PROPERTIES CXX_STANDARD 20)
  target_link_libraries(${example} PRIVATE oncelog oncelog_build_flags)
endforeach()
add_library(oncelog_event_store_rig STATIC event_store_rig.cc)
target_include_directories(oncelog_event_store_rig PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(oncelog_event_store_rig PRIVATE oncelog_build_flags)
target_compile_definitions(oncelog_event_store_rig PRIVATE
  ONCELOG_EVENT_STORE="$<TARGET_FILE:oncelog_event_store_example>")
add_executable(oncelog_event_store_driver event_store_driver.cc)
target_link_libraries(oncelog_event_store_driver PRIVATE oncelog_event_store_rig oncelog_build_flags)
add_dependencies(oncelog_event_store_driver oncelog_event_store_example)
target_sources(oncelog_readme_tests PRIVATE event_store_test.cc)
target_link_libraries(oncelog_readme_tests PRIVATE oncelog_event_store_rig)
target_compile_definitions(oncelog_readme_tests PRIVATE
  ONCELOG_README_HELLO="$<TARGET_FILE:oncelog_readme_hello>")
add_dependencies(oncelog_readme_tests oncelog_readme_hello oncelog_event_store_driver)
# LeakSanitizer cannot run under the crash tester's ptrace.
if(NOT ONCELOG_SANITIZE)
  target_compile_definitions(oncelog_readme_tests PRIVATE
    ONCELOG_EVENT_STORE_DRIVER="$<TARGET_FILE:oncelog_event_store_driver>")
endif()
# The installation tests build these examples. The targets give the linter their flags.
add_executable(oncelog_simulator_example EXCLUDE_FROM_ALL
  ${PROJECT_SOURCE_DIR}/docs/examples/simulator.cc)
target_link_libraries(oncelog_simulator_example PRIVATE oncelog_sim oncelog oncelog_build_flags)
set(single_dir ${PROJECT_SOURCE_DIR}/docs/examples/single_broker)
add_executable(oncelog_single_broker_example EXCLUDE_FROM_ALL
  ${single_dir}/coordinators.cc ${single_dir}/main.cc ${single_dir}/records.cc)
target_include_directories(oncelog_single_broker_example PRIVATE ${single_dir})
target_link_libraries(oncelog_single_broker_example PRIVATE oncelog oncelog_build_flags)
if(ONCELOG_BUILD_TOOLS)
  target_compile_definitions(oncelog_readme_tests PRIVATE
    ONCELOG_PROGRAM="$<TARGET_FILE:oncelog_program>")
  add_dependencies(oncelog_readme_tests oncelog_program)
endif()
