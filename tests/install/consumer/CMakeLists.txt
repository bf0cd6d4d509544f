# Programs outside the project: find the installed package and name nothing but oncelog.
#
# Public headers must work without exceptions and RTTI, which is what the flags here prove.
cmake_minimum_required(VERSION 3.16)
project(oncelog_consumer LANGUAGES CXX)

find_package(oncelog 0.1 REQUIRED COMPONENTS s3 sim)
add_compile_options(-fno-exceptions -fno-rtti -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Werror)

add_executable(consumer consumer.cc)
target_link_libraries(consumer PRIVATE oncelog::oncelog)
add_executable(bucket bucket.cc)
target_link_libraries(bucket PRIVATE oncelog::s3)
add_executable(simulated simulated.cc)
target_link_libraries(simulated PRIVATE oncelog::sim)
