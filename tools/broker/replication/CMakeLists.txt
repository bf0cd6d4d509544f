target_sources(oncelog_broker PRIVATE
  fetch_session.cc
  fetcher.cc
  follower_role.cc
  isr_updater.cc
  leader_role.cc
  offset_waiters.cc
  replica.cc
  replica_manager.cc
  rules/follower_rules.cc
  rules/leader_state.cc
  rules/throttle.cc)
