# Programs outside the project that use every call which releases after 0.1.1 added.
cmake_minimum_required(VERSION 3.16)
project(oncelog_calls LANGUAGES C CXX)

find_package(oncelog 0.1 REQUIRED)
add_compile_options(-Wall -Wextra -Wpedantic -Wshadow -Wconversion -Werror)

add_executable(c_calls clients.c cluster.c coordinator.c logs.c main.c offline.c queues.c
  records.c remote.c replication.c stores.c)
set_target_properties(c_calls PROPERTIES C_STANDARD 99 C_EXTENSIONS OFF)
target_link_libraries(c_calls PRIVATE oncelog::c)
# check.sh needs each function to be bound by its first call.
target_link_options(c_calls PRIVATE LINKER:-z,lazy)

add_executable(cpp_calls embedding.cc)
target_link_libraries(cpp_calls PRIVATE oncelog::oncelog)
