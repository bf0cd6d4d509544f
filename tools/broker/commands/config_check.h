// `serve --check-config`: all problems of the settings, the most serious first.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"

namespace oncelog::tools {

/// Whether Kafka has a broker setting of this name.
bool is_kafka_setting(const std::string& name);

/// The prefix of `name`, such as "rsm.config.", if it belongs to a plugin of Kafka or to another
/// distribution. Otherwise empty.
std::string_view foreign_setting_prefix(const std::string& name);

/// The retention setting that an unknown `name` was probably meant to be. Otherwise empty.
std::string_view intended_retention_setting(const std::string& name);

class ConfigCheck {
 public:
  /// Repeats `attempt` without the settings that it has refused, and prints the findings. Returns
  /// whether there is no error.
  bool run(const std::function<Status()>& attempt);

  /// Names the setting of the attempt's error. If it was given, later attempts leave it out.
  void blame(const std::string& name, bool is_given);
  const std::set<std::string>& refused() const { return refused_; }
  void warn(std::string_view event, const std::string& name, const std::string& message);

 private:
  bool is_consequence(const std::string& name) const;
  void print_findings() const;

  std::string blamed_;
  std::set<std::string> refused_;
  // Those that the running attempt lacks. A finding that depends on one may be untrue of the file.
  std::set<std::string> left_out_;
  std::map<std::size_t, std::vector<std::string>> findings_;  // by section
  std::map<std::string_view, std::size_t> foreign_counts_;    // by prefix
};

}  // namespace oncelog::tools
