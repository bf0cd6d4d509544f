target_sources(oncelog_broker PRIVATE
  access.cc
  config_rules.cc
  denial_log.cc
  metadata_rules.cc
  record_rules.cc
  topic_rules.cc)
