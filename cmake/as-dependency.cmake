# The settings for a build inside another project: FetchContent, add_subdirectory, or the Rust
# crate's build script. They are variables of this directory, so the parent project keeps its own.
set(CMAKE_UNITY_BUILD ON)
set(ONCELOG_PRECOMPILE ON)

# The library is tested and measured at -O2. Debug and MinSizeRel keep their level.
string(REPLACE "-O3" "-O2" CMAKE_CXX_FLAGS_RELEASE "${CMAKE_CXX_FLAGS_RELEASE}")
if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
  string(PREPEND CMAKE_CXX_FLAGS "-O2 ")
endif()

# The parent's warning options and compiler apply here too, and it cannot act on what they report.
add_compile_options(-w)
