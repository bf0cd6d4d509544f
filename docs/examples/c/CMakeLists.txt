cmake_minimum_required(VERSION 3.16)
project(recovery LANGUAGES C)

find_package(oncelog 0.1 REQUIRED)
add_executable(recovery recovery.c)
target_link_libraries(recovery PRIVATE oncelog::c)
