// The broker settings of --config and --override, and where each one comes from.
#pragma once

#include <string>
#include <vector>

#include "oncelog/result.h"

#include "tools/broker/broker.h"
#include "tools/broker/commands/config_check.h"
#include "tools/common/properties.h"

namespace oncelog::tools {

/// Logs its warnings. Neither they nor its errors quote a secret.
class GivenSettings {
 public:
  /// `path` may be empty. Skips the file's unsupported names, so that Kafka's own file can be used,
  /// unless they concern security or retention, or show that a single node belongs to a cluster.
  /// `check`, if set, outlives this and receives the findings.
  static Result<GivenSettings> load(const std::string& path,
                                    const std::vector<std::string>& overrides,
                                    ConfigCheck* check = nullptr);

  Status apply(broker::BrokerOptions& options) const;
  /// Replaces the setting's name in an error from `setting_error` by its file and line.
  Error locate(Error error) const;

 private:
  Status read_file();
  Status add_override(const std::string& argument);
  Status check_entries() const;
  Status resolve_providers();
  Status check_voters() const;
  bool is_known_name(const std::string& name, bool in_cluster) const;
  Status check_retention_names() const;
  void skip_unsupported();
  Status check_roles() const;
  void warn_of_exposed_secrets() const;
  void warn(const char* event, const std::string& name, const std::string& message) const;

  std::string path_;
  PropertiesFile file_;  // without the overridden values
  Properties values_;
  std::set<std::string> provided_;  // the names whose values had variables
  ConfigCheck* check_ = nullptr;
};

}  // namespace oncelog::tools
