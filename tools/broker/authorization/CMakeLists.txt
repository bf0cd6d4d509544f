target_sources(oncelog_broker PRIVATE
  access.cc
  denial_log.cc)
