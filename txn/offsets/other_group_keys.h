// The live keys of the KIP-848 and streams groups that Kafka has left in an offsets log.
//
// Such a group has several records per member. If a classic group replaced only its main record,
// compaction would bring the former members back, and Kafka could not load the partition.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace oncelog {

/// THREADS  one at a time.
class OtherGroupKeys {
 public:
  /// Call for each record that is neither an offset nor a classic group. Ignores other types.
  void apply(std::span<const std::byte> key, bool exists);
  /// A classic record of `group` is in the log, or may be.
  void on_classic(const std::string& group);
  void erase(const std::string& group) { groups_.erase(group); }

  /// The keys to delete before a classic record of `group`, in the order that Kafka's loader needs.
  std::vector<std::string> tombstones_of(const std::string& group) const;

 private:
  struct Keys {
    std::map<std::int16_t, std::set<std::string>> by_type;
    bool is_followed_by_classic = false;
  };
  std::map<std::string, Keys> groups_;
};

}  // namespace oncelog
