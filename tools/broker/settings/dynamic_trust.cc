// Compares dynamic TLS settings with the options in use.
#include "tools/broker/settings/dynamic_trust.h"

#include <algorithm>
#include <cctype>
#include <filesystem>

#include "tools/broker/settings/security_setting_names.h"
#include "tools/broker/settings/settings_reader.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

namespace {

std::string without_spaces(std::string value) {
  std::erase_if(value, [](unsigned char letter) { return std::isspace(letter) != 0; });
  return value;
}

bool changes_trust(const TlsOptions& tls, std::string_view name, const std::string& value) {
  if (name == "ssl.truststore.location") {
    std::error_code error;
    return value != tls.truststore.location &&
           !std::filesystem::equivalent(value, tls.truststore.location, error);
  }
  if (name == "ssl.truststore.certificates")
    return without_spaces(value) != without_spaces(tls.truststore.certificates);
  return name == "ssl.client.auth" && lower_cased(value) == "required" &&
         tls.client_auth != ClientAuth::kRequired;
}

}  // namespace

Status check_dynamic_trust(const SecurityOptions& security, const std::string& name,
                           const std::string& value) {
  const std::optional<SecuritySettingName> parsed = parse_security_name(name);
  if (!parsed) return {};
  for (const auto& [listener, options] : security.listeners) {
    const bool applies = parsed->listener.empty()
                             ? options.protocol == SecurityProtocol::kSsl
                             : parsed->listener == listener && uses_tls(options.protocol);
    if (!applies || !changes_trust(options.tls, parsed->setting->name, value)) continue;
    return make_error(ErrorCode::kUnsupported,
                      text("the dynamic setting {} differs from the static one, and oncelog "
                           "applies only the latter; set it to {} in --config and restart",
                           name, name.ends_with("certificates") ? "the same certificates" : value));
  }
  return {};
}

Status check_stored_trust(const SecurityOptions& security, const ClusterMetadata& image,
                          std::int32_t node_id) {
  const auto stored = image.broker_configs.find(std::to_string(node_id));
  if (stored == image.broker_configs.end()) return {};
  for (const auto& [name, value] : stored->second)
    ONCELOG_TRY(check_dynamic_trust(security, name, value));
  return {};
}

}  // namespace oncelog::tools::broker
