target_sources(oncelog_broker PRIVATE
  cluster_admin_apis.cc
  cluster_metadata_apis.cc
  cluster_settings.cc
  cluster_topics.cc
  member.cc
  member_directories.cc
  replica_config.cc
  replica_logs.cc)
