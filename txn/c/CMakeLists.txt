# The C API: a shared library that contains liboncelog.a and exports only the names in symbols.map.
# It is not named liboncelog.so, because -loncelog must keep selecting the C++ archive.
add_library(oncelog_c SHARED
  arguments.cc
  batch.cc
  config.cc
  coordinator.cc
  error.cc
  fetch.cc
  log.cc
  producer.cc
  records.cc
  store.cc
  verify.cc)
add_library(oncelog::c ALIAS oncelog_c)
target_sources(oncelog_c PUBLIC FILE_SET HEADERS BASE_DIRS ../include FILES ../include/oncelog/c.h)
target_include_directories(oncelog_c PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_definitions(oncelog_c PRIVATE ONCELOG_VERSION="${PROJECT_VERSION}")
target_compile_options(oncelog_c PRIVATE -fno-semantic-interposition)
target_link_libraries(oncelog_c PRIVATE oncelog oncelog_build_flags)

set(symbols ${CMAKE_CURRENT_SOURCE_DIR}/symbols.map)
# nodelete: a store that is freed in a callback shuts down on a thread that can outlive dlclose.
target_link_options(oncelog_c PRIVATE LINKER:--version-script=${symbols} LINKER:-z,nodelete)
# The ABI has its own version, because it is stable while the project is at 0.x.
set_target_properties(oncelog_c PROPERTIES
  VERSION 1.0.0 SOVERSION 1 EXPORT_NAME c LINK_DEPENDS ${symbols}
  CXX_EXTENSIONS OFF VERIFY_INTERFACE_HEADER_SETS ON)
