# What several areas share: golden data, the fixtures of logs, coordinators and clients.
find_package(nlohmann_json REQUIRED)
add_library(oncelog_test_support STATIC
  ../golden/replay.cc
  ../recovery/log_image.cc
  ../storage/io/sandbox.cc
  ../sweep/crash_check.cc
  ../sweep/workload.cc
  ../txn/client/clients_support.cc
  ../txn/coordinator/coordinator_support.cc
  ../txn/log_support.cc
  directory_image.cc
  golden.cc
  sim_machine.cc)
if(ONCELOG_BUILD_TOOLS)
  target_sources(oncelog_test_support PRIVATE ../tools/torture/torture_world.cc)
  target_link_libraries(oncelog_test_support PRIVATE oncelog_torture)
else()
  # Of the tools, the library's tests need only these checks.
  foreach(name IN ITEMS check/event check/replay kafka/directory_image kafka/loader
      kafka/stored_segments)
    target_sources(oncelog_test_support PRIVATE ${PROJECT_SOURCE_DIR}/tools/torture/${name}.cc)
  endforeach()
endif()
target_link_libraries(oncelog_test_support
  PUBLIC oncelog_sim nlohmann_json::nlohmann_json
  PRIVATE oncelog_build_flags oncelog_test_flags GTest::gtest)
target_include_directories(oncelog_test_support PUBLIC ${PROJECT_SOURCE_DIR} PRIVATE ${generated_dir})
oncelog_use_precompiled(oncelog_test_headers oncelog_test_support)
