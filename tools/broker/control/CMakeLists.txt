# Everything with which a broker talks to the KRaft controllers.
target_sources(oncelog_broker PRIVATE
  ../net/resolver.cc
  ../net/socket_network.cc
  ../protocol/error_names.cc
  ../protocol/messages/quorum.cc
  controller_channel.cc
  controller_quorum.cc
  directory_assigner.cc
  features.cc
  fetched_metadata.cc
  forwarder.cc
  lifecycle.cc
  metadata_follower.cc
  peer.cc
  producer_id_blocks.cc)
