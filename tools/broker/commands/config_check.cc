// Sorts findings by the name of their setting.
#include "tools/broker/commands/config_check.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <optional>
#include <utility>

#include "tools/broker/settings/dynamic_setting_names.h"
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
    return std::ranges::any_of(
        words, [&](std::string_view word) { return name.find(word) != std::string::npos; });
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

/// Whether the message names one of the settings, with or without the prefix of a listener.
bool names_any(std::string_view message, const std::set<std::string>& settings) {
  std::set<std::string> words;
  std::string word;
  for (const char letter : std::string(message) + ' ') {
    if (std::isalnum(static_cast<unsigned char>(letter)) != 0 || letter == '.' || letter == '-' ||
        letter == '_') {
      word += letter;
    } else {
      words.insert(std::exchange(word, {}));
    }
  }
  return std::ranges::any_of(settings, [&](const std::string& name) {
    const std::optional<broker::SecuritySettingName> parsed = broker::parse_security_name(name);
    return words.contains(name) || (parsed && words.contains(std::string(parsed->setting->name)));
  });
}

}  // namespace

bool is_kafka_setting(const std::string& name) {
  return broker::is_read_only_setting(name) || broker::find_dynamic_setting(name);
}

void ConfigCheck::warn(std::string_view event, const std::string& name,
                       const std::string& message) {
  // Without its listeners, every security setting would seem unused.
  if (refused_.contains("listeners") && broker::parse_security_name(name)) return;
  if (names_any(message, left_out_)) return;
  findings_[section_of(event, name)].push_back(message);
}

bool ConfigCheck::run(const std::function<Status()>& attempt) {
  std::vector<std::string> errors;
  for (bool has_progress = true; has_progress;) {
    findings_.clear();
    left_out_ = refused_;
    const Status outcome = attempt();
    if (!outcome.ok() && !names_any(outcome.error().message, left_out_) &&
        std::ranges::count(errors, to_string(outcome.error())) == 0)
      errors.push_back(to_string(outcome.error()));
    has_progress = refused_.size() > left_out_.size();
  }
  if (!errors.empty()) findings_[kRefusedSettings] = errors;
  for (const auto& [section, messages] : findings_) {
    print_line("{}:", kCheckTitles.at(section));
    for (const std::string& message : messages)
      print_line("  {}", message);
  }
  print_line("{}", errors.empty() ? "The settings are valid."
                                  : "The broker would not start. An error can cause or hide "
                                    "others, so check again after correcting them.");
  return errors.empty();
}

}  // namespace oncelog::tools
