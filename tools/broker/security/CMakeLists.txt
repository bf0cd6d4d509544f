# ACLs and SCRAM credentials, and the admin APIs for them.
target_sources(oncelog_broker PRIVATE
  acl_host.cc
  acl_set.cc
  security_state.cc)
