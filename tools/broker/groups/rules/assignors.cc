// The uniform assignor balances pools: the partitions of topics that have the same subscribers.
#include "tools/broker/groups/rules/assignors.h"

#include <algorithm>
#include <iterator>

namespace oncelog::tools::broker {

namespace {

class UniformAssignor {
 public:
  UniformAssignor(const std::vector<AssignedTopic>& topics, const Targets& previous)
      : loads_(previous.size()) {
    std::map<PartitionId, std::size_t> owners;
    for (std::size_t member = 0; member < previous.size(); ++member) {
      for (const PartitionId& partition : previous[member])
        owners.emplace(partition, member);
    }
    for (const AssignedTopic& topic : topics)
      add(topic, owners);
  }

  Targets assign() && {
    for (auto& [subscribers, pool] : pools_)
      place_unowned(pool);
    // Each move lowers the sum of the squared loads, so this ends.
    for (bool has_moved = true; std::exchange(has_moved, false);) {
      for (auto& [subscribers, pool] : pools_)
        has_moved = balance(pool) || has_moved;
    }
    Targets targets(loads_.size());
    for (const auto& [subscribers, pool] : pools_) {
      for (const auto& [member, partitions] : pool.owned) {
        for (const auto& [number, id] : partitions)
          targets[member].emplace(id, number);
      }
    }
    return targets;
  }

 private:
  /// Sorted by number, so that moving the last ones takes some of each topic.
  using Numbered = std::pair<std::int32_t, TopicId>;
  struct Pool {
    std::map<std::size_t, std::set<Numbered>> owned;  ///< has every subscriber
    std::vector<Numbered> unowned;
  };
  using ByLoad = std::set<std::pair<std::size_t, std::size_t>>;  // load and member

  void add(const AssignedTopic& topic, const std::map<PartitionId, std::size_t>& owners) {
    Pool& pool = pools_[{topic.subscribers.size(), topic.subscribers}];
    if (pool.owned.empty()) {
      for (const std::size_t member : topic.subscribers)
        pool.owned.try_emplace(member);
    }
    for (std::int32_t number = 0; number < topic.partitions; ++number) {
      const auto owner = owners.find({topic.id, number});
      if (owner != owners.end() && pool.owned.contains(owner->second)) {
        pool.owned[owner->second].emplace(number, topic.id);
        ++loads_[owner->second];
      } else {
        pool.unowned.emplace_back(number, topic.id);
      }
    }
  }

  ByLoad by_load(const Pool& pool) const {
    ByLoad order;
    for (const auto& [member, partitions] : pool.owned)
      order.emplace(loads_[member], member);
    return order;
  }

  void give_to_least_loaded(Pool& pool, ByLoad& order, const Numbered& partition) {
    const std::size_t member = order.extract(order.begin()).value().second;
    pool.owned[member].insert(partition);
    order.emplace(++loads_[member], member);
  }

  void place_unowned(Pool& pool) {
    ByLoad order = by_load(pool);
    for (const Numbered& partition : pool.unowned)
      give_to_least_loaded(pool, order, partition);
  }

  bool balance(Pool& pool) {
    bool has_moved = false;
    for (ByLoad order = by_load(pool); order.rbegin()->first > order.begin()->first + 1;) {
      const std::size_t member = order.extract(std::prev(order.end())).value().second;
      std::set<Numbered>& owned = pool.owned[member];
      if (owned.empty()) continue;
      give_to_least_loaded(pool, order, owned.extract(std::prev(owned.end())).value());
      order.emplace(--loads_[member], member);
      has_moved = true;
    }
    return has_moved;
  }

  std::vector<std::size_t> loads_;
  // By subscribers. Pools with the fewest come first, because they leave the least choice.
  std::map<std::pair<std::size_t, std::vector<std::size_t>>, Pool> pools_;
};

}  // namespace

Targets assign_uniformly(const std::vector<AssignedTopic>& topics, const Targets& previous) {
  return UniformAssignor(topics, previous).assign();
}

Targets assign_ranges(const std::vector<AssignedTopic>& topics, std::size_t members) {
  Targets targets(members);
  for (const AssignedTopic& topic : topics) {
    std::int32_t next = 0;
    auto left = static_cast<std::int32_t>(topic.subscribers.size());
    for (const std::size_t member : topic.subscribers) {
      const std::int32_t end = next + (topic.partitions - next + left - 1) / left;
      for (--left; next < end; ++next)
        targets[member].emplace(topic.id, next);
    }
  }
  return targets;
}

}  // namespace oncelog::tools::broker
