// Reads the settings file, merges the overrides, and names the line of each problem.
#include "tools/broker/commands/given_settings.h"

#include <sys/stat.h>

#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "tools/broker/commands/config_providers.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/settings/broker_settings.h"
#include "tools/broker/settings/other_voters.h"
#include "tools/broker/settings/remote_settings.h"
#include "tools/broker/settings/security_setting_names.h"
#include "tools/broker/settings/settings_reader.h"
#include "tools/broker/topics/topic_config.h"
#include "tools/common/metadata/topic_file.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

/// The security setting that `value` seems to assign, or an empty view.
std::string_view swallowed_setting(std::string_view value) {
  for (const broker::SecuritySetting& setting : broker::security_settings()) {
    const std::size_t at = value.find(setting.name);
    if (at != std::string_view::npos &&
        broker::trim_blanks(value.substr(at + setting.name.size())).starts_with('=')) {
      return setting.name;
    }
  }
  return {};
}

std::string describe_unsupported_entry(const std::string& name, const std::string& value) {
  const std::string shown = broker::printable_setting_name(name);
  // A line without a value may be part of a password or a key.
  if (value.empty()) return "the entry has no value and is not a supported setting";
  if (broker::is_broker_setting(name, true)) return shown + " is not supported on a single node";
  if (name == "zookeeper.connect")
    return "zookeeper.connect is not supported: oncelog joins only KRaft clusters";
  if (!foreign_setting_prefix(name).empty())
    return shown + " is not supported: it belongs to a plugin or another distribution of Kafka";
  if (!shown.empty())
    return shown + " is not supported" +
           (is_kafka_setting(name) ? "" : ", nor known to Kafka 4.4; check its spelling");
  return "the entry is not a supported setting; if it continues the previous line, end that line "
         "with a backslash";
}

bool holds_secret(const std::string& name, const std::string& value) {
  const std::optional<broker::SecuritySettingName> parsed = broker::parse_security_name(name);
  if (!parsed || parsed->setting->type != broker::ConfigType::kPassword ||
      name.contains("certificate")) {
    return false;
  }
  if (name.ends_with("jaas.config")) return value.contains('=');
  return !value.empty() && value != "null" && value != "[hidden]";
}

}  // namespace

Result<GivenSettings> GivenSettings::load(const std::string& path,
                                          const std::vector<std::string>& overrides,
                                          ConfigCheck* check) {
  GivenSettings given;
  given.check_ = check;
  given.path_ = path;
  if (!path.empty()) ONCELOG_TRY(given.read_file());
  for (const std::string& argument : overrides)
    ONCELOG_TRY(given.add_override(argument));
  if (check != nullptr)
    std::erase_if(given.values_,
                  [check](const auto& entry) { return check->refused().contains(entry.first); });
  ONCELOG_TRY(given.check_entries());
  ONCELOG_TRY(given.resolve_providers());
  ONCELOG_TRY(given.check_voters());
  ONCELOG_TRY(given.check_roles());
  ONCELOG_TRY(given.check_retention_names());
  given.skip_unsupported();
  return given;
}

Status GivenSettings::read_file() {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<Io> io, system_io());
  ONCELOG_TRY_ASSIGN(const FileStat stat, io->files().stat(path_));
  if (stat.type != FileType::kRegular)
    return make_error(ErrorCode::kInvalidArgument, "--config must be a regular file").at(path_);
  ONCELOG_TRY_ASSIGN(const std::string contents, read_text(io->files(), path_));
  Result<PropertiesFile> file = parse_properties(contents);
  if (!file.ok()) return std::move(file).error().at(path_);
  file_ = std::move(*file);
  values_ = file_.values;
  for (const std::string& warning : file_.warnings) {
    if (check_ != nullptr) {
      check_->warn("config_syntax", "", text("{}: {}", path_, warning));
    } else {
      broker::log_event(broker::Level::kWarn, "config_syntax", path_, warning);
    }
  }
  return {};
}

Status GivenSettings::add_override(const std::string& argument) {
  const auto parsed = parse_property(argument);
  if (!parsed.ok()) {
    const std::string shown = broker::printable_setting_name(argument);
    return make_error(ErrorCode::kInvalidArgument,
                      text("--override must be NAME=VALUE in one argument{}{}",
                           shown.empty() ? "" : ", got ", shown));
  }
  values_[parsed->first] = parsed->second;
  file_.values.erase(parsed->first);
  return {};
}

/// A backslash too many or too few would disable a security setting, or show it in a message.
Status GivenSettings::check_entries() const {
  for (const auto& [name, value] : values_) {
    if (value.empty() && name.ends_with("Authorizer")) {
      return locate(broker::setting_error(
          name, "the class must be on the line of authorizer.class.name, after its '='"));
    }
    const std::string_view swallowed = swallowed_setting(value);
    if (swallowed.empty()) continue;
    const std::string shown = broker::printable_setting_name(name);
    return locate(broker::setting_error(
        name, text("the value of {} contains the setting {}; give each setting its own entry, and "
                   "check for a backslash at the end of a line",
                   shown.empty() ? "an entry" : shown, swallowed)));
  }
  return {};
}

Status GivenSettings::resolve_providers() {
  const Properties given = values_;
  for (const auto& [name, value] : given) {
    if (is_provider_setting(name)) {
      values_.erase(name);
      file_.values.erase(name);
    }
    if (!broker::is_broker_setting(name, true) && !broker::parse_security_name(name)) continue;
    // Passwords, and the replacements of principal rules, can have braces of their own.
    const Result<std::string> resolved =
        resolve_variables(value, given, holds_secret(name, value) || name.ends_with(".rules"));
    if (!resolved.ok())
      return locate(broker::setting_error(
          name, text("{}: {}", broker::printable_setting_name(name), resolved.error().message)));
    if (*resolved == value) continue;
    values_[name] = resolved->substr(0, resolved->find_last_not_of(" \t\r\n") + 1);
    provided_.insert(name);
  }
  return {};
}

Status GivenSettings::check_voters() const {
  const auto roles = values_.find("process.roles");
  const bool asks_for_single_node =
      roles != values_.end() && roles->second.empty() && !file_.values.contains(roles->first);
  if (asks_for_single_node || broker::selects_cluster(values_)) return {};
  const Status alone = broker::check_no_other_voters(values_);
  return alone.ok() ? alone : locate(alone.error());
}

/// These are applied or refused later.
bool GivenSettings::is_known_name(const std::string& name, bool in_cluster) const {
  return broker::is_broker_setting(name, in_cluster) || broker::is_security_name(name) ||
         broker::is_meant_for_bucket(name, values_);
}

/// Without the setting, another retention or policy than the intended one would apply.
Status GivenSettings::check_retention_names() const {
  for (const auto& [name, value] : values_) {
    const std::string_view intended = intended_retention_setting(name);
    if (intended.empty() || is_known_name(name, true)) continue;
    const std::string shown = broker::printable_setting_name(name);
    return locate(broker::setting_error(
        name, text("{} is not supported; did you mean {}? Correct it{}, or remove it",
                   shown.empty() ? "the entry" : shown, intended,
                   intended.ends_with(".policy") ? "" : " and give the value in that unit")));
  }
  return {};
}

void GivenSettings::skip_unsupported() {
  const bool in_cluster = broker::selects_cluster(values_);
  std::erase_if(file_.values, [&](const auto& entry) {
    const std::string& name = entry.first;
    if (is_known_name(name, in_cluster)) return false;
    warn("setting_ignored", name, describe_unsupported_entry(name, entry.second));
    values_.erase(name);
    return true;
  });
}

/// A single node's directory cannot join a cluster later, so a forgotten line must not start one.
Status GivenSettings::check_roles() const {
  if (values_.contains("process.roles")) return {};
  const auto quorum = values_.lower_bound("controller.quorum.");
  if (quorum == values_.end() || !quorum->first.starts_with("controller.quorum.")) return {};
  return locate(broker::setting_error(
      quorum->first,
      text("{} is set but process.roles is not. To join a cluster, set "
           "process.roles=broker. To run a single node, add --override process.roles=",
           quorum->first)));
}

void GivenSettings::warn_of_exposed_secrets() const {
  struct stat file {};
  bool is_public = ::stat(path_.c_str(), &file) == 0 && (file.st_mode & S_IROTH) != 0;
  for (const auto& [name, value] : values_) {
    if (!holds_secret(name, value) || provided_.contains(name)) continue;
    if (!file_.values.contains(name)) {
      warn("unsafe_setting", name,
           text("{} is on the command line, which other users can read; use --config", name));
    } else if (std::exchange(is_public, false)) {
      warn("unsafe_setting", name, "the file has secrets, and its mode lets every user read it");
    }
  }
}

Status GivenSettings::apply(broker::BrokerOptions& options) const {
  std::set<std::string> from_file;
  for (const auto& [name, value] : file_.values)
    from_file.insert(name);
  const auto warnings = broker::apply_settings(options, values_, from_file);
  if (!warnings.ok()) return locate(warnings.error());
  if (!options.cluster && value_of(values_, "process.roles").contains(',')) {
    warn("setting_ignored", "process.roles",
         "process.roles includes controller, so this is a single node that joins no cluster; "
         "to join one, set process.roles=broker and run Kafka's controllers separately");
  }
  for (const broker::SettingWarning& warning : *warnings)
    warn(warning.is_unsafe ? "unsafe_setting" : "setting_ignored", warning.name, warning.message);
  warn_of_exposed_secrets();
  return {};
}

Error GivenSettings::locate(Error error) const {
  const std::string name = std::exchange(error.path, "");
  if (check_ != nullptr) check_->blame(name, values_.contains(name));
  if (!file_.values.contains(name)) return error;
  error.message = text("line {}: {}", file_.lines.at(name), error.message);
  return std::move(error).at(path_);
}

void GivenSettings::warn(const char* event, const std::string& name,
                         const std::string& message) const {
  const bool has_line = !name.empty() && file_.values.contains(name);
  const std::string line =
      has_line ? text("{}: line {}: {}", path_, file_.lines.at(name), message) : message;
  if (check_ != nullptr) return check_->warn(event, name, line);
  broker::log_event(broker::Level::kWarn, event, "broker", line);
}

}  // namespace oncelog::tools
