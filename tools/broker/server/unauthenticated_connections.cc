// Keeping the hosts ordered by their number of connections.
#include "tools/broker/server/unauthenticated_connections.h"

namespace oncelog::tools::broker {

void UnauthenticatedConnections::add(const std::string& host, std::uint64_t id) {
  std::set<std::uint64_t>& ids = by_host_[host];
  if (!ids.empty()) ranks_.erase(rank_of(ids));
  ids.insert(id);
  ranks_.insert(rank_of(ids));
}

void UnauthenticatedConnections::remove(const std::string& host, std::uint64_t id) {
  const auto found = by_host_.find(host);
  if (found == by_host_.end()) return;
  std::set<std::uint64_t>& ids = found->second;
  ranks_.erase(rank_of(ids));
  ids.erase(id);
  if (ids.empty()) {
    by_host_.erase(found);
  } else {
    ranks_.insert(rank_of(ids));
  }
}

std::optional<std::uint64_t> UnauthenticatedConnections::next_to_close() const {
  if (ranks_.empty()) return std::nullopt;
  return ranks_.begin()->oldest;
}

}  // namespace oncelog::tools::broker
