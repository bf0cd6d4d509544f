target_sources(oncelog_broker PRIVATE
  cluster_coordination.cc
  deleted_topic_offsets.cc
  internal_topics.cc
  led_partitions.cc
  local_coordination.cc
  markers.cc
  mode.cc
  routing.cc
  write_verifier.cc)
