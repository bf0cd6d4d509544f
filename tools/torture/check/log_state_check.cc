// Comparing a recovered log's producers and transactions with the oracle's replay.
//
// What lies below the log start may be forgotten: a snapshot may still tell of it, or a segment of
// which only the end counts. So what the log remembers of a producer is exactly what a replay gives
// of its batches from some offset on that is not above the log start.
#include <algorithm>

#include "tools/torture/check/log_check.h"

namespace oncelog::torture {
namespace {

bool same_batch(const ProducerInfo::Batch& ours, const ReplayedBatch& expected) {
  return ours.first_sequence == expected.first_sequence &&
         ours.last_sequence == expected.last_sequence &&
         ours.first_offset == expected.first_offset && ours.last_offset == expected.last_offset;
}

bool was_sent(const History::Log& history, const ProducerInfo& producer,
              const ProducerInfo::Batch& cached) {
  return std::any_of(history.batches.begin(), history.batches.end(), [&](const SentBatch& batch) {
    return batch.sent.producer_id == producer.producer_id && batch.sent.epoch == producer.epoch &&
           batch.sent.base_sequence == cached.first_sequence &&
           batch.first_offset == cached.first_offset && batch.last_offset() == cached.last_offset;
  });
}

/// Of those before it; `null` when there is none.
const ProducerInfo* find(const std::vector<ProducerInfo>& producers, ProducerId id) {
  const auto found = std::lower_bound(
      producers.begin(), producers.end(), id,
      [](const ProducerInfo& info, ProducerId wanted) { return info.producer_id < wanted; });
  return found != producers.end() && found->producer_id == id ? &*found : nullptr;
}

std::string described(const ProducerInfo& ours, const ReplayedProducer& expected) {
  return "producer " + std::to_string(expected.id) + " differs from a replay: epoch " +
         std::to_string(ours.epoch) + " and " + std::to_string(expected.epoch) + ", coordinator " +
         std::to_string(ours.coordinator_epoch) + " and " +
         std::to_string(expected.coordinator_epoch) + ", last timestamp " +
         std::to_string(ours.last_timestamp) + " and " + std::to_string(expected.last_timestamp) +
         ", transaction " + std::to_string(ours.txn_first_offset) + " and " +
         std::to_string(expected.txn_first_offset) + ", " + std::to_string(ours.batches.size()) +
         " and " + std::to_string(expected.batch_count) + " batches";
}

}  // namespace

void LogCheck::check_state() {
  history_.replay_to(count_, replay_);
  const Result<LogState> state = log_.state();
  if (!state.ok()) {
    broke(Invariant::kDoesNotOpen, "no state: " + to_string(state.error()));
    return;
  }
  if (!state->open_txns.empty()) out_.open_txn = true;
  out_.segments_most = std::max(out_.segments_most, state->segments.size());
  const std::size_t violations = out_.violations.size();
  count_check(Invariant::kSnapshotDiffers);
  check_producers(*state);
  if (out_.violations.size() != violations) return;
  check_open(*state);
  check_aborted(*state);
  check_last_stable();
  check_epochs(*state);
}

void LogCheck::check_producers(const LogState& state) {
  out_.logs[number_].forgotten = history_.forgotten;
  bool is_known_otherwise = false;
  for (const ReplayedProducer& expected : replay_.producers()) {
    const ProducerInfo* const ours = find(state.producers, expected.id);
    if (ours != nullptr && same_producer(*ours, expected)) continue;
    is_known_otherwise = true;
    if (learn(expected.id, ours)) continue;
    broke(Invariant::kSnapshotDiffers,
          ours == nullptr ? "producer " + std::to_string(expected.id) + " is forgotten"
                          : described(*ours, expected));
    return;
  }
  for (const ProducerInfo& ours : state.producers) {
    if (replay_.find(ours.producer_id) != nullptr) continue;
    is_known_otherwise = true;
    if (learn(ours.producer_id, &ours)) continue;
    broke(Invariant::kSnapshotDiffers,
          "producer " + std::to_string(ours.producer_id) + " is not known to a replay");
    return;
  }
  if (is_known_otherwise) history_.replay_to(count_, out_.logs[number_].forgotten, replay_);
}

/// Notes what is forgotten of a producer; false when that explains nothing.
bool LogCheck::learn(ProducerId id, const ProducerInfo* ours) {
  std::vector<Offset> compacted;
  std::optional<Offset> from = known_from(id, ours, compacted);
  // An interrupted truncate_fully leaves a compacted prefix without snapshots, so the state is that
  // of the remaining batches. Below the log start no fetch shows whether a batch remains.
  for (std::size_t begin = 0; !from && history_.restarting != kNoOffset && begin <= first_;
       ++begin) {
    compacted = compacted_away(begin);
    from = known_from(id, ours, compacted);
  }
  if (!from) return false;
  std::vector<Forgotten>& forgotten = out_.logs[number_].forgotten;
  forgotten.erase(std::remove_if(forgotten.begin(), forgotten.end(),
                                 [id](const Forgotten& entry) { return entry.producer == id; }),
                  forgotten.end());
  if (*from > 0 || !compacted.empty()) forgotten.push_back({id, *from, compacted});
  return true;
}

/// The last offsets of the batches from `begin` on that compaction may remove and no fetch
/// returned.
std::vector<Offset> LogCheck::compacted_away(std::size_t begin) const {
  std::vector<Offset> offsets;
  for (std::size_t i = begin; i < count_; ++i) {
    const Offset last = history_.batches[i].last_offset();
    if (may_be_gone(i) &&
        !std::ranges::binary_search(epochs_, last, {}, &EpochOfBatch::last_offset))
      offsets.push_back(last);
  }
  return offsets;
}

/// From which offset on a producer's batches must count for it to be what it is.
std::optional<Offset> LogCheck::known_from(ProducerId id, const ProducerInfo* ours,
                                           const std::vector<Offset>& compacted) {
  const auto fits = [&](Offset from) {
    history_.replay_to(count_, {{id, from, compacted}}, shorter_);
    const ReplayedProducer* const rest = shorter_.find(id);
    if (ours == nullptr || rest == nullptr) return ours == nullptr && rest == nullptr;
    return same_producer(*ours, *rest);
  };
  if (fits(0)) return Offset{0};
  // A new beginning that was broken off may have taken the batch for whose sake a compaction took
  // those before it.
  const Offset end = history_.restarting == kNoOffset
                         ? offsets_.log_start
                         : std::max(offsets_.log_start, history_.compacted);
  for (const SentBatch& batch : history_.batches) {
    if (batch.last_offset() >= end) break;
    if (batch.sent.producer_id == id && fits(batch.last_offset() + 1))
      return batch.last_offset() + 1;
  }
  return std::nullopt;
}

bool LogCheck::same_producer(const ProducerInfo& ours, const ReplayedProducer& expected) const {
  // An interrupted truncate_fully can reopen a transaction whose first batches were compacted away.
  // The replay models that by forgetting a prefix, and with it older markers that the log still
  // has.
  const bool markers_forgotten = history_.truncated && expected.coordinator_epoch < 0 &&
                                 expected.txn_first_offset != kNoOffset &&
                                 expected.txn_first_offset < history_.compacted;
  if (ours.epoch != expected.epoch || ours.last_timestamp != expected.last_timestamp ||
      (ours.coordinator_epoch != expected.coordinator_epoch && !markers_forgotten) ||
      ours.txn_first_offset != expected.txn_first_offset) {
    return false;
  }
  // A snapshot holds the last batch of each; only the sidecar tells of all five.
  const std::span<const ReplayedBatch> cached = expected.cached();
  // Of those before the last one, compaction may have taken some.
  const bool compacted = !cached.empty() && cached.front().last_offset < history_.compacted;
  if (compacted) return !ours.batches.empty() && same_batch(ours.batches.back(), cached.back());
  if (ours.batches.empty() != cached.empty()) return false;
  // A reload keeps the older batches that were in memory, even if the files no longer show them.
  const std::size_t common = std::min(ours.batches.size(), cached.size());
  const std::span<const ProducerInfo::Batch> all(ours.batches);
  for (const ProducerInfo::Batch& older : all.first(all.size() - common)) {
    if (older.last_offset >= offsets_.log_start || !was_sent(history_, ours, older)) return false;
  }
  if (!std::ranges::equal(all.last(common), cached.last(common), same_batch)) return false;
  const bool all_known = log_.recovery_report().duplicate_window_full && !history_.truncated &&
                         !cached.empty() && cached.front().first_offset >= offsets_.log_start;
  return !all_known || common == cached.size();
}

void LogCheck::check_open(const LogState& state) {
  std::size_t expected = 0;
  for (const ProducerInfo& producer : state.producers) {
    if (producer.txn_first_offset == kNoOffset) continue;
    ++expected;
    const bool listed =
        std::any_of(state.open_txns.begin(), state.open_txns.end(), [&](const OpenTxnInfo& open) {
          return open.producer_id == producer.producer_id &&
                 open.first_offset == producer.txn_first_offset;
        });
    if (listed) continue;
    broke(Invariant::kSnapshotDiffers, "the transaction open since offset " +
                                           std::to_string(producer.txn_first_offset) +
                                           " is not listed");
    return;
  }
  if (expected != state.open_txns.size()) {
    broke(Invariant::kSnapshotDiffers, "a transaction is listed as open that is none");
  }
}

/// Entries that begin at or above the log start; below it, an index may be there still or not. Who
/// forgot where a transaction began indexes it from what was known; who forgot another one that was
/// open gives a later stable offset. An index that was lost is built again from the segments that
/// remain and no more, also where the transaction has ended since and all producers are known.
void LogCheck::check_aborted(const LogState& state) {
  const Offset start = offsets_.log_start;
  const bool is_exact = !history_.truncated && !history_.forgot &&
                        out_.logs[number_].forgotten.empty() && !options_.derived_lost;
  if (!is_exact) history_.replay_to(count_, {}, shorter_);
  const std::vector<ReplayedTxn>& all = is_exact ? replay_.aborted() : shorter_.aborted();
  const auto same = [&](const AbortedTxnInfo& ours, const ReplayedTxn& expected) {
    if (expected.last_offset < history_.compacted) {
      return ours.producer_id == expected.producer_id && ours.last_offset == expected.last_offset;
    }
    // A rebuilt entry starts at the first batch that compaction left. check_visible proves that it
    // still hides every aborted record. Any crash can cause a rebuild.
    const bool shortened =
        expected.first_offset < history_.compacted && ours.first_offset > expected.first_offset;
    const bool first_same = shortened || ours.first_offset == expected.first_offset ||
                            (!is_exact && expected.first_offset < start);
    const Offset stable = std::max(ours.last_stable_offset, start);
    const Offset expected_stable = std::max(expected.last_stable, start);
    const bool may_be_later = !is_exact || expected.last_stable < history_.compacted;
    const bool stable_same =
        stable == expected_stable ||
        (may_be_later && stable > expected_stable && stable <= expected.last_offset + 1);
    return ours.producer_id == expected.producer_id && ours.last_offset == expected.last_offset &&
           first_same && stable_same;
  };
  const std::vector<ReplayedTxn> rebuilt =
      is_exact ? aborted_of_what_remains(state) : std::vector<ReplayedTxn>{};
  const auto same_as_rebuilt = [&](const AbortedTxnInfo& ours) {
    return std::any_of(rebuilt.begin(), rebuilt.end(), [&](const ReplayedTxn& txn) {
      return txn.last_offset == ours.last_offset && same(ours, txn);
    });
  };
  std::size_t must = 0;
  // An entry goes with the last of its data.
  const auto counts = [&](const ReplayedTxn& txn) {
    return txn.first_offset >= start && txn.first_offset >= history_.compacted;
  };
  for (const ReplayedTxn& expected : all)
    must += counts(expected) ? 1U : 0U;
  std::size_t found = 0;
  auto expected = all.begin();
  for (const AbortedTxnInfo& ours : state.aborted_txns) {
    if (ours.first_offset < start) continue;
    while (expected != all.end() && expected->last_offset < ours.last_offset)
      ++expected;
    const bool right = expected != all.end() && same(ours, *expected);
    if (!right && (expected == all.end() || !same_as_rebuilt(ours))) {
      broke(Invariant::kSnapshotDiffers,
            "the transaction from offset " + std::to_string(ours.first_offset) + ", aborted at " +
                std::to_string(ours.last_offset) + ", is wrongly indexed");
      return;
    }
    if (!right) out_.logs[number_].index_forgot = true;
    found += counts(*expected) ? 1U : 0U;
    ++expected;
  }
  if (found == must) return;
  broke(Invariant::kSnapshotDiffers, std::to_string(must) + " aborted transactions are to be " +
                                         "indexed, " + std::to_string(found) + " are");
}

/// What a replay of the segments that are there gives, when nothing tells what lies below them.
std::vector<ReplayedTxn> LogCheck::aborted_of_what_remains(const LogState& state) const {
  if (state.segments.empty()) return {};
  const Offset base = std::min(state.segments.front().base_offset, offsets_.log_start);
  history_.replay_to(count_, {{kNoProducerId, base}}, shorter_);
  return shorter_.aborted();
}

/// The history of leader epochs says of each batch what the batch itself says, and nothing of
/// offsets that are not there.
void LogCheck::check_epochs(const LogState& state) {
  const std::vector<LeaderEpochInfo>& epochs = state.leader_epochs;
  if (!epochs.empty() && epochs.back().start_offset > offsets_.log_end) {
    broke(Invariant::kSnapshotDiffers,
          "leader epoch " + std::to_string(epochs.back().epoch) + " begins at offset " +
              std::to_string(epochs.back().start_offset) + ", behind the log end " +
              std::to_string(offsets_.log_end));
    return;
  }
  auto next = epochs.begin();
  LeaderEpoch current = kNoLeaderEpoch;
  for (const EpochOfBatch& batch : epochs_) {
    for (; next != epochs.end() && next->start_offset <= batch.last_offset; ++next)
      current = next->epoch;
    if (batch.epoch == current) continue;
    broke(Invariant::kSnapshotDiffers, "the batch that ends at offset " +
                                           std::to_string(batch.last_offset) +
                                           " has leader epoch " + std::to_string(batch.epoch) +
                                           ", the log's history says " + std::to_string(current));
    return;
  }
}

void LogCheck::check_last_stable() {
  count_check(Invariant::kLsoWrong);
  const Offset high = offsets_.high_watermark;
  const Offset floor = std::min(offsets_.log_start, high);
  const Offset most = std::max(std::min(replay_.last_stable(), high), floor);
  // A marker that the high watermark has not reached counts only as far as it was replayed.
  const Offset least = std::max(replay_.last_stable(high), floor);
  const bool is_right = offsets_.last_stable <= most && offsets_.last_stable >= least;
  const bool may_be_lower = options_.running || history_.visibility == Visibility::kEmbedder;
  if (is_right && (offsets_.last_stable == most || may_be_lower)) return;
  broke(Invariant::kLsoWrong, "last stable offset is " + std::to_string(offsets_.last_stable) +
                                  ", not " + std::to_string(most) + ", with high watermark " +
                                  std::to_string(high));
}

}  // namespace oncelog::torture
