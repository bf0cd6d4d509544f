# The security settings, ACLs and SCRAM credentials, and the admin APIs for them.
target_sources(oncelog_broker PRIVATE
  acl_apis.cc
  acl_host.cc
  acl_set.cc
  jaas.cc
  listener_security.cc
  quota_apis.cc
  scram_apis.cc
  security_changes.cc
  security_settings.cc
  security_state.cc
  setting_names.cc)
