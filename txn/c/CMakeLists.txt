# The C API: a shared library that contains the C++ library and the S3 client, and exports only the
# names in symbols.map. It is not named liboncelog.so, because -loncelog must keep selecting the C++
# archive.
#
# These wrappers gain nothing from -O2.
string(REPLACE "-O2" "-O1" CMAKE_CXX_FLAGS_RELWITHDEBINFO "${CMAKE_CXX_FLAGS_RELWITHDEBINFO}")
add_library(oncelog_c SHARED
  append_options.cc
  arguments.cc
  backend.cc
  backup.cc
  batch.cc
  cluster.cc
  config.cc
  consumer.cc
  consumer_async.cc
  coordinator.cc
  coordinator_admin.cc
  copy.cc
  error.cc
  fetch.cc
  groups.cc
  identity.cc
  log.cc
  log_records.cc
  maintenance.cc
  offsets.cc
  producer.cc
  queue.cc
  read_only.cc
  records.cc
  remote.cc
  repair.cc
  replication.cc
  state.cc
  store.cc
  store_logs.cc
  table.cc
  verify.cc)
add_library(oncelog::c ALIAS oncelog_c)
target_sources(oncelog_c PUBLIC FILE_SET HEADERS BASE_DIRS ../include FILES
  ../include/oncelog/c.h
  ../include/oncelog/c/backend.h
  ../include/oncelog/c/batch.h
  ../include/oncelog/c/cluster.h
  ../include/oncelog/c/config.h
  ../include/oncelog/c/consumer.h
  ../include/oncelog/c/coordinator.h
  ../include/oncelog/c/error.h
  ../include/oncelog/c/fetch.h
  ../include/oncelog/c/log.h
  ../include/oncelog/c/maintenance.h
  ../include/oncelog/c/offline.h
  ../include/oncelog/c/offsets.h
  ../include/oncelog/c/producer.h
  ../include/oncelog/c/queue.h
  ../include/oncelog/c/read_only.h
  ../include/oncelog/c/records.h
  ../include/oncelog/c/remote.h
  ../include/oncelog/c/replication.h
  ../include/oncelog/c/state.h
  ../include/oncelog/c/store.h
  ../include/oncelog/c/table.h
  ../include/oncelog/c/types.h
  ../include/oncelog/version.h)
target_include_directories(oncelog_c PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_definitions(oncelog_c PRIVATE ONCELOG_VERSION="${PROJECT_VERSION}")
target_compile_options(oncelog_c PRIVATE -fno-semantic-interposition)
target_link_libraries(oncelog_c PRIVATE oncelog oncelog_s3 oncelog_build_flags)

set(symbols ${CMAKE_CURRENT_SOURCE_DIR}/symbols.map)
# nodelete: a store that is freed in a callback shuts down on a thread that can outlive dlclose.
target_link_options(oncelog_c PRIVATE LINKER:--version-script=${symbols} LINKER:-z,nodelete)
# The ABI has its own version, because it is stable while the project is at 0.x.
set_target_properties(oncelog_c PROPERTIES
  VERSION 1.1.0 SOVERSION 1 EXPORT_NAME c LINK_DEPENDS ${symbols}
  CXX_EXTENSIONS OFF VERIFY_INTERFACE_HEADER_SETS ON)
