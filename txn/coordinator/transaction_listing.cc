// Copies transactional ids in steps, and sorts a long list on the executor.
#include "txn/coordinator/transaction_listing.h"

#include <algorithm>
#include <cstddef>
#include <deque>
#include <iterator>
#include <string>
#include <utility>

namespace oncelog {
namespace {

struct IdListing {
  PartitionCoordinators remaining;
  std::string next_id;                 // in the last of `remaining`
  std::deque<TransactionInfo> copied;  // a vector would move them all when it grows
  std::vector<TransactionInfo> sorted;

  /// Returns true once all ids are copied.
  bool copy_more() {
    for (std::size_t visited = 0; !remaining.empty(); remaining.pop_back(), next_id.clear()) {
      const TransactionTable& table = remaining.back()->table();
      if (!table.running().ok()) continue;
      for (auto it = table.all().lower_bound(next_id); it != table.all().end(); ++it) {
        if (++visited > kIdsPerStep) {
          next_id = it->first;
          return false;
        }
        if (it->second.record.producer_id != kNoProducerId) copied.push_back(info_of(it->second));
      }
    }
    return true;
  }
  void sort() {
    sorted.assign(std::make_move_iterator(copied.begin()), std::make_move_iterator(copied.end()));
    copied.clear();
    std::ranges::sort(sorted, {}, &TransactionInfo::transactional_id);
  }
};

void continue_id_listing(Shard& shard, const std::shared_ptr<IdListing>& listing,
                         const Then& then) {
  shard.post([&shard, listing, then] {
    if (!listing->copy_more()) return continue_id_listing(shard, listing, then);
    shard.background([listing] { listing->sort(); }, [then] { then({}); });
  });
}

}  // namespace

TransactionInfo info_of(const TxnMetadata& txn) {
  const TxnLogValue& record = txn.record;
  TransactionInfo info;
  info.transactional_id = txn.transactional_id;
  info.state = record.state;
  info.identity = identity_of(record);
  info.timeout_ms = record.timeout_ms;
  info.start_ms = record.start_ms;
  info.last_update_ms = record.last_update_ms;
  info.prepared = record.is_in_doubt();
  info.partitions = partitions_of(record);
  std::sort(info.partitions.begin(), info.partitions.end());
  return info;
}

TransactionSummary summarize_partitions(const PartitionCoordinators& partitions) {
  TransactionSummary summary;
  for (const std::shared_ptr<PartitionCoordinator>& partition : partitions) {
    const TransactionIndex& index = partition->table().index();
    for (const auto& [state, count] : index.counts()) {
      if (count != 0) summary.ids[state] += count;
    }
    for (const TxnMetadata* const txn : index.unfinished())
      summary.unfinished.push_back(info_of(*txn));
  }
  std::ranges::sort(summary.unfinished, {}, &TransactionInfo::transactional_id);
  return summary;
}

void list_partitions(const CoordinatorContext& context, PartitionCoordinators partitions,
                     ResultCallback<std::vector<TransactionInfo>> done) {
  const auto listing = std::make_shared<IdListing>();
  listing->remaining = std::move(partitions);
  if (listing->copy_more()) {
    listing->sort();
    return done(std::move(listing->sorted));
  }
  const Then reply = context.work.track(
      [listing, done = std::move(done)](const Status&) { done(std::move(listing->sorted)); });
  continue_id_listing(context.store.shard(), listing, reply);
}

}  // namespace oncelog
