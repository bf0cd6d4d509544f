target_sources(oncelog_broker PRIVATE
  cluster_admin_apis.cc
  cluster_metadata_apis.cc
  cluster_settings.cc
  cluster_topics.cc
  dynamic_setting_names.cc
  dynamic_settings.cc
  forwarded_requests.cc
  member.cc
  member_directories.cc
  other_voters.cc
  replica_config.cc
  replica_logs.cc)
