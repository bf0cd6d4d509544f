# `oncelog serve`, its status page, and `oncelog scram-user`. One line per source.
add_library(oncelog_broker_commands STATIC
  ../status/broker_status.cc
  ../status/http_server.cc
  ../status/member_text.cc
  ../status/request_text.cc
  ../status/security_metrics.cc
  ../status/status_page.cc
  ../status/status_service.cc
  ../status/status_text.cc
  config_check.cc
  config_providers.cc
  given_settings.cc
  listener_report.cc
  listeners.cc
  local_addresses.cc
  scram_user_command.cc
  serve_command.cc)
target_link_libraries(oncelog_broker_commands PUBLIC oncelog_broker oncelog_cli)
oncelog_use_precompiled(oncelog_tools_headers oncelog_broker_commands)

# The status page contains its style and script.
file(READ ../status/status.css STATUS_STYLE)
file(READ ../status/status.js STATUS_SCRIPT)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS
  ../status/status.css ../status/status.js)
configure_file(../status/page_source.h.in
  ${PROJECT_BINARY_DIR}/tools/generated/tools/broker/status/page_source.h @ONLY)
