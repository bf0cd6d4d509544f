// Sorts findings by the name of their setting.
#include "tools/broker/commands/config_check.h"

#include <algorithm>
#include <array>
#include <optional>

#include "tools/broker/settings/dynamic_setting_names.h"
#include "tools/broker/settings/remote_settings.h"
#include "tools/broker/settings/security_setting_names.h"
#include "tools/common/cli.h"
#include "tools/common/terminal.h"
#include "tools/common/text.h"

namespace oncelog::tools {

namespace {

enum CheckSection : std::uint8_t {
  kRefusedSettings,
  kVitalSettings,
  kOtherSettings,
  kTuningSettings
};
constexpr auto kCheckTitles =
    std::to_array<std::string_view>({"Errors", "Warnings about durability, retention or access",
                                     "Other warnings", "Ignored tuning of the Java broker"});

CheckSection section_of(std::string_view event, const std::string& name) {
  const auto mentions = [&](std::initializer_list<std::string_view> words) {
    return std::ranges::any_of(words, [&](std::string_view word) { return name.contains(word); });
  };
  if (event != "setting_ignored") return event == "config_syntax" ? kOtherSettings : kVitalSettings;
  if (mentions({"jmx", "heap", "jvm", ".opts", "log4j"}) ||
      (is_kafka_setting(name) &&
       mentions({"thread", "buffer", "purgatory", "queued.", "backlog", "metric"})))
    return kTuningSettings;
  if (name.ends_with(".filename") || name.ends_with(".credentials")) return kOtherSettings;
  return broker::is_security_name(name) ||
                 mentions({"log.", "replica", ".isr", "unclean", "flush", "retention", "expir",
                           "delete", "policy", "quota", "acl", "role", "quorum", "zookeeper",
                           "verification"})
             ? kVitalSettings
             : kOtherSettings;
}

/// Settings that require or complete each other. Those after kListeners also depend on it.
enum class SettingFamily : std::uint8_t {
  kNone,
  kBucket,
  kQuorum,
  kListeners,
  kTls,
  kSasl,
  kAuthorizer
};

SettingFamily family_of(const std::string& name) {
  if (broker::bucket_setting_types().contains(name)) return SettingFamily::kBucket;
  if (name == "controller.quorum.voters" || name == "controller.quorum.bootstrap.servers")
    return SettingFamily::kQuorum;
  const std::optional<broker::SecuritySettingName> parsed = broker::parse_security_name(name);
  if (!parsed) return SettingFamily::kNone;
  if (parsed->setting->support == broker::SettingSupport::kAddress)
    return SettingFamily::kListeners;
  if (parsed->setting->name.starts_with("ssl.")) return SettingFamily::kTls;
  return parsed->setting->name.starts_with("sasl.") ? SettingFamily::kSasl
                                                    : SettingFamily::kAuthorizer;
}

/// Whether a finding about `name` can be caused by leaving out the setting `absent`.
bool may_follow_from(const std::string& name, const std::string& absent) {
  if (name == absent || absent == "process.roles") return true;
  const SettingFamily own = family_of(name);
  const SettingFamily other = family_of(absent);
  if (own < SettingFamily::kListeners || other < SettingFamily::kListeners)
    return own == other && own != SettingFamily::kNone;
  return own == other || own == SettingFamily::kListeners || other == SettingFamily::kListeners;
}

/// The unit of Kafka's retention settings that a user means by `word`, or nothing. Spelling alone
/// would turn `gb` and `hr` into `ms`. Seconds become minutes, which errs towards keeping records.
std::string_view retention_unit_for(std::string_view word) {
  constexpr auto kWordsOfUnits = std::to_array<std::array<std::string_view, 2>>(
      {{"ms", " ms msec msecs millis millisecond milliseconds "},
       {"minutes", " minutes minute min mins m s sec secs second seconds "},
       {"hours", " hours hour h hr hrs d day days week weeks month months year years time period "},
       {"bytes", " bytes byte b kb mb gb tb kib mib gib tib size "}});
  for (const auto& [unit, words] : kWordsOfUnits) {
    if (words.contains(' ' + std::string(word) + ' ')) return unit;
  }
  return {};
}

/// `name` in Kafka's spelling, and with one of Kafka's units if it ends with any.
std::string with_retention_unit(const std::string& name) {
  std::string normalized = broker::normalized_setting_name(name);
  if (normalized.starts_with("cfg.")) normalized.erase(0, 4);  // as in KAFKA_CFG_LOG_RETENTION_MS
  const std::size_t last = normalized.rfind('.') + 1;
  const std::string_view unit = retention_unit_for(std::string_view(normalized).substr(last));
  if (unit.empty()) return normalized;
  normalized.erase(last);
  if (normalized.ends_with(".time.") || normalized.ends_with(".size."))
    normalized.erase(normalized.size() - 5);
  return normalized.append(unit);
}

constexpr std::string_view kCleanupPolicyName = "log.cleanup.policy";

/// Whether `given` is `known` with up to two typing mistakes, or with a wrong or missing unit.
bool resembles_setting(std::string_view given, std::string_view known) {
  const std::string_view stem = known.substr(0, known.rfind('.'));
  const std::size_t dot = given.rfind('.');
  // Two mistakes could also make another word, as in job.retention.ms.
  const std::size_t typos_max = given.starts_with(known.front()) ? 2 : 1;
  if (broker::edit_distance(given, known) <= typos_max) return true;
  if (known == kCleanupPolicyName) return false;  // it has no unit
  return given == stem || (!retention_unit_for(given.substr(dot + 1)).empty() &&
                           broker::edit_distance(given.substr(0, dot), stem) <= 1);
}

/// Other prefixes can be those of plugins, which have topics of their own.
bool is_meant_as_cleanup_policy(std::string_view name) {
  for (const std::string_view prefix : {"log.", "cleaner.", "default."}) {
    if (name.starts_with(prefix)) name.remove_prefix(prefix.size());
  }
  return name == "cleanup.policy" || name == "cleanup.policies";
}

/// No list of units is complete, so any name below `log.retention.` counts as a limit, unless it is
/// about the check interval or is a switch.
std::string_view setting_for_unknown_limit(std::string_view name) {
  const auto mentions = [name](std::string_view word) { return name.contains(word); };
  if (!name.starts_with("log.retention.") || mentions("check") || mentions("interval") ||
      mentions("enable"))
    return {};
  if (mentions("policy")) return kCleanupPolicyName;
  return mentions("byte") || mentions("size") ? "log.retention.bytes" : "log.retention.hours";
}

}  // namespace

bool is_kafka_setting(const std::string& name) {
  return broker::is_read_only_setting(name) || broker::find_dynamic_setting(name);
}

std::string_view foreign_setting_prefix(const std::string& name) {
  constexpr auto kPrefixes = std::to_array<std::string_view>(
      {"rsm.config.", "rlmm.config.", "remote.log.storage.manager.", "remote.log.metadata.",
       "cruise.control.", "client.quota.callback.static.", "prometheus.metrics.reporter.",
       "kafka.http.metrics.", "confluent.", "ldap.", "strimzi.", "aiven.", "automq.",
       "zookeeper."});
  // zookeeper.connect shows that the file belongs to a cluster member, so it has its own message.
  if (name == "zookeeper.connect") return {};
  for (const std::string_view prefix : kPrefixes) {
    if (name.starts_with(prefix)) return prefix;
  }
  return {};
}

std::string_view intended_retention_setting(const std::string& name) {
  constexpr auto kRetentionNames = std::to_array<std::string_view>(
      {"log.retention.hours", "log.retention.minutes", "log.retention.ms", "log.retention.bytes",
       "log.local.retention.ms", "log.local.retention.bytes", "log.cleaner.delete.retention.ms",
       "log.cleaner.min.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms", kCleanupPolicyName,
       "offsets.retention.minutes"});
  if (is_kafka_setting(name) || !foreign_setting_prefix(name).empty()) return {};
  const std::string normalized = with_retention_unit(name);
  if (normalized.starts_with("log4j")) return {};
  if (is_meant_as_cleanup_policy(normalized)) return kCleanupPolicyName;
  std::string_view nearest;
  std::size_t least = std::string::npos;
  // The prefixes turn the name of a topic setting into that of its default.
  for (const char* const prefix : {"", "log.", "log.cleaner."}) {
    const std::string given = prefix + normalized;
    for (const std::string_view known : kRetentionNames) {
      const std::size_t distance = broker::edit_distance(given, known);
      if (distance >= least || !resembles_setting(given, known)) continue;
      least = distance;
      nearest = known;
    }
  }
  return nearest.empty() ? setting_for_unknown_limit(normalized) : nearest;
}

bool ConfigCheck::is_consequence(const std::string& name) const {
  return std::ranges::any_of(
      left_out_, [&name](const std::string& absent) { return may_follow_from(name, absent); });
}

void ConfigCheck::blame(const std::string& name, bool is_given) {
  if (!name.empty()) blamed_ = name;
  if (is_given) refused_.insert(name);
}

void ConfigCheck::warn(std::string_view event, const std::string& name,
                       const std::string& message) {
  if (is_consequence(name)) return;
  const std::string_view prefix = foreign_setting_prefix(name);
  if (event == "setting_ignored" && !prefix.empty()) {
    ++foreign_counts_[prefix];
  } else {
    findings_[section_of(event, name)].push_back(message);
  }
}

void ConfigCheck::print_findings() const {
  for (const auto& [section, messages] : findings_) {
    print_line("{}:", kCheckTitles.at(section));
    for (const std::string& message : messages)
      print_line("  {}", message);
  }
  std::string groups;
  for (const auto& [prefix, count] : foreign_counts_)
    groups += text("{}{}* ({})", groups.empty() ? "" : ", ", prefix, count);
  if (!groups.empty())
    print_line("Ignored settings of plugins and other distributions: {}", groups);
}

bool ConfigCheck::run(const std::function<Status()>& attempt) {
  std::vector<std::string> errors;
  for (bool has_progress = true; has_progress;) {
    findings_.clear();
    foreign_counts_.clear();
    left_out_ = refused_;
    blamed_.clear();
    const Status outcome = attempt();
    if (!outcome.ok() && !is_consequence(blamed_) &&
        std::ranges::count(errors, to_string(outcome.error())) == 0)
      errors.push_back(to_string(outcome.error()));
    has_progress = refused_.size() > left_out_.size();
  }
  if (!errors.empty()) findings_[kRefusedSettings] = errors;
  print_findings();
  if (!errors.empty()) {
    print_line(
        "The broker would not start. An error can cause or hide others, so check again after "
        "correcting them.");
  } else if (findings_.contains(kVitalSettings)) {
    print_line(
        "The settings are valid. Read the warnings about durability, retention or access before "
        "you start the broker.");
  } else {
    print_line("The settings are valid.");
  }
  return errors.empty();
}

}  // namespace oncelog::tools
