# The files and records in which a broker keeps topics, users and its cluster's state.
find_package(fmt REQUIRED)
add_library(oncelog_metadata STATIC
  cluster_metadata.cc
  expected_partitions.cc
  member_file.cc
  member_marker.cc
  metadata_layouts.cc
  metadata_record.cc
  metadata_replayer.cc
  security_encoding.cc
  security_file.cc
  security_storage.cc
  stored_topic_config.cc
  topic_catalog.cc
  topic_copies.cc
  topic_file.cc
  topic_id.cc
  topic_origin.cc)
target_include_directories(oncelog_metadata PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(oncelog_metadata PUBLIC oncelog oncelog_json fmt::fmt PRIVATE oncelog_build_flags)
