cmake_minimum_required(VERSION 3.16)
project(examples LANGUAGES C)

find_package(oncelog 0.1 REQUIRED)
find_package(Threads REQUIRED)
add_executable(recovery recovery.c)
target_link_libraries(recovery PRIVATE oncelog::c)
add_executable(outbox outbox.c)
target_link_libraries(outbox PRIVATE oncelog::c Threads::Threads)
