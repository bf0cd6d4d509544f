# What several areas share: golden data, the fixtures of logs, coordinators and clients, and under the
# tests' names for it the torture tool's model of Kafka's loader.
find_package(nlohmann_json REQUIRED)
if(NOT TARGET oncelog_torture)
  add_subdirectory(${PROJECT_SOURCE_DIR}/tools/torture ${PROJECT_BINARY_DIR}/tools/torture)
endif()
add_library(oncelog_test_support STATIC
  ../golden/replay.cc
  ../recovery/log_image.cc
  ../storage/io/sandbox.cc
  ../sweep/crash_check.cc
  ../sweep/workload.cc
  ../tools/torture/torture_world.cc
  ../txn/client/clients_support.cc
  ../txn/coordinator/coordinator_support.cc
  ../txn/log_support.cc
  directory_image.cc
  golden.cc)
target_link_libraries(oncelog_test_support
  PUBLIC oncelog_torture oncelog_sim nlohmann_json::nlohmann_json
  PRIVATE oncelog_build_flags oncelog_test_flags GTest::gtest)
target_include_directories(oncelog_test_support PUBLIC ${PROJECT_SOURCE_DIR} PRIVATE ${generated_dir})
oncelog_use_precompiled(oncelog_test_headers oncelog_test_support)
