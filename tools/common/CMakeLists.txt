# JSON values, mounts, child processes, signals and threads, for all parts of the program.
find_package(nlohmann_json REQUIRED)

add_library(oncelog_json STATIC
  json.cc)
target_include_directories(oncelog_json PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(oncelog_json
  PUBLIC oncelog PRIVATE oncelog_build_flags nlohmann_json::nlohmann_json)
# GCC takes inlined code of nlohmann's header for a use of null.
set_source_files_properties(json.cc PROPERTIES
  COMPILE_OPTIONS "$<$<CXX_COMPILER_ID:GNU>:-Wno-null-dereference>")

add_library(oncelog_mounts STATIC
  mounts.cc)
target_include_directories(oncelog_mounts PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(oncelog_mounts PRIVATE oncelog_build_flags)

add_library(oncelog_process STATIC
  child_process.cc
  interrupt.cc
  process/channel.cc
  process/child.cc
  process/control_group.cc
  process/pass_descriptor.cc
  process/thread.cc)
target_include_directories(oncelog_process PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(oncelog_process PUBLIC oncelog PRIVATE oncelog_build_flags)
