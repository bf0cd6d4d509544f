target_sources(oncelog_broker PRIVATE
  ../protocol/messages/quorum.cc)
