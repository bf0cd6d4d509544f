# SASL: authenticating clients, and logging in to other brokers and to the controllers.
target_sources(oncelog_broker PRIVATE
  authentication_log.cc
  authenticator.cc
  mechanism_client.cc
  mechanism_server.cc
  sasl_network.cc
  scram.cc
  scram_messages.cc)
