# The driver, as a project of its own that finds an installed release. Within oncelog's build the
# target only provides the linter's compile commands.
cmake_minimum_required(VERSION 4.4)
if(NOT TARGET oncelog)
  project(oncelog_release_driver LANGUAGES CXX)
  set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
  find_package(oncelog REQUIRED COMPONENTS sim PATHS ${ONCELOG_PREFIX} NO_DEFAULT_PATH)
endif()

add_executable(oncelog_release_driver EXCLUDE_FROM_ALL
  driver/consumer_calls.cc
  driver/log_calls.cc
  driver/machine.cc
  driver/main.cc
  driver/observations.cc
  driver/offset_calls.cc
  driver/options.cc
  driver/process.cc
  driver/producer_calls.cc
  driver/record_calls.cc
  driver/step.cc
  driver/store_calls.cc
  driver/table_calls.cc
  driver/upgrade.cc
  driver/world_calls.cc)
target_include_directories(oncelog_release_driver PRIVATE ../..)
target_link_libraries(oncelog_release_driver PRIVATE
  oncelog::oncelog oncelog::sim $<TARGET_NAME_IF_EXISTS:oncelog_build_flags>)
