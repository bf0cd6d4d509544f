// Decides which of the settings that a program passes at startup take effect. The code calls them
// "listed". No I/O. See docs/reference/configuration.md#settings-passed-at-startup.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/log_settings.h"
#include "oncelog/result.h"

#include "storage/base/thread_annotations.h"

namespace oncelog {

/// For each setting that decides which records are kept, the value that was last listed. It is
/// empty if the topic has only been listed without the setting, and missing if that is unknown.
using ListedValues = std::map<std::string, std::string>;

/// What the partitions of a listed topic share while they are opened. THREADS  any.
class ListedTopic {
 public:
  ListedTopic(ListedValues last, ListedValues inherited)
      : last_(std::move(last)), inherited_(std::move(inherited)) {}

  /// Those of any partition, for the partitions that have none themselves.
  const ListedValues& last() const { return last_; }
  /// Those of the partition whose settings a new one inherits.
  const ListedValues& inherited() const { return inherited_; }
  /// False if another partition has caused this warning.
  bool is_new_warning(const std::string& warning) ONCELOG_EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    return warnings_.insert(warning).second;
  }

 private:
  const ListedValues last_;
  const ListedValues inherited_;
  Mutex mutex_;
  std::set<std::string> warnings_ ONCELOG_GUARDED_BY(mutex_);
};

/// Quotes `text` for a shell.
std::string shell_word(const std::string& text);
/// How to apply `settings`, each as "name=value", to the partition in `directory`.
std::string configuration_advice(const std::string& directory,
                                 const std::vector<std::string>& settings);

struct ListingWarning {
  std::string text;
  std::string unapplied = {};  ///< "name=value", if the listed value does not take effect

  /// Adds the command that applies the value to the partition in `directory`.
  std::string with_remedy(const std::string& directory) const;
};

struct Listing {
  std::map<std::string, std::string> config;  ///< the settings to change
  ListedValues listed;                        ///< to store with them
  std::vector<ListingWarning> warnings;
};

/// Those of a topic that has never had settings.
ListedValues first_listing();
/// `stored` is null for a log without settings. Errors: those of `apply_config`.
Result<Listing> resolve_listing(const std::map<std::string, std::string>& config,
                                const LogSettings* stored, const ListedValues& last);

}  // namespace oncelog
