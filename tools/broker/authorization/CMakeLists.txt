target_sources(oncelog_broker PRIVATE
  access.cc
  config_rules.cc
  denial_log.cc
  group_rules.cc
  transaction_rules.cc
  metadata_rules.cc
  record_rules.cc
  topic_rules.cc)
