// Chooses the connection to close when all connection slots are in use.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace oncelog::tools::broker {

/// The ids of connections that have not authenticated yet. Older connections have smaller ids.
class UnauthenticatedConnections {
 public:
  void add(const std::string& host, std::uint64_t id);
  /// Does nothing for an unknown id.
  void remove(const std::string& host, std::uint64_t id);
  /// The oldest connection of the host that has the most. A host that opens connections without
  /// authenticating therefore displaces only its own.
  std::optional<std::uint64_t> next_to_close() const;

 private:
  struct Rank {
    std::size_t count = 0;
    std::uint64_t oldest = 0;
    bool operator<(const Rank& other) const {
      return count != other.count ? count > other.count : oldest < other.oldest;
    }
  };
  static Rank rank_of(const std::set<std::uint64_t>& ids) { return {ids.size(), *ids.begin()}; }

  std::map<std::string, std::set<std::uint64_t>> by_host_;  // no set is empty
  std::set<Rank> ranks_;                                    // one for each host
};

}  // namespace oncelog::tools::broker
