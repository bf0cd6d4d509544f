target_sources(oncelog_broker PRIVATE
  local_coordination.cc)
