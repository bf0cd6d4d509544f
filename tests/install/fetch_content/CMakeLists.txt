# A project that takes oncelog from a git URL.
cmake_minimum_required(VERSION 3.25)
project(oncelog_fetch_content LANGUAGES CXX)

add_compile_options(-Wall -Wextra -Wpadded)  # the last one would warn about oncelog's sources

include(FetchContent)
FetchContent_Declare(oncelog GIT_REPOSITORY ${URL} GIT_TAG ${COMMIT})
FetchContent_MakeAvailable(oncelog)

add_executable(readme_example ${oncelog_SOURCE_DIR}/docs/examples/append_and_fetch.cc)
target_link_libraries(readme_example PRIVATE oncelog::oncelog)
add_executable(consumer ../consumer/consumer.cc)
target_link_libraries(consumer PRIVATE oncelog::oncelog)

enable_language(C)
add_executable(c_consumer EXCLUDE_FROM_ALL ${oncelog_SOURCE_DIR}/docs/examples/c/recovery.c)
target_link_libraries(c_consumer PRIVATE oncelog::c)
