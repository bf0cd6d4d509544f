// Compares a recovered log's producers and transactions with the model's replay.
//
// Batches below the log start may or may not be remembered, through a snapshot or a partly deleted
// segment. So a producer's state must equal a replay of its batches from some offset that is not
// above the log start. In a compacted log, an open transaction may also have lost its batches in
// the segments that were deleted when it was rebuilt, and has then ended if it has no other.
#include <algorithm>

#include "tools/torture/check/log_check.h"

namespace oncelog::torture {
namespace {

bool same_batch(const ProducerInfo::Batch& actual, const ReplayedBatch& expected) {
  return actual.first_sequence == expected.first_sequence &&
         actual.last_sequence == expected.last_sequence &&
         actual.first_offset == expected.first_offset && actual.last_offset == expected.last_offset;
}

bool was_sent(const History::Log& history, const ProducerInfo& producer,
              const ProducerInfo::Batch& cached) {
  return std::any_of(history.batches.begin(), history.batches.end(), [&](const SentBatch& batch) {
    return batch.sent.producer_id == producer.producer_id && batch.sent.epoch == producer.epoch &&
           batch.sent.base_sequence == cached.first_sequence &&
           batch.first_offset == cached.first_offset && batch.last_offset() == cached.last_offset;
  });
}

/// Returns null for an unknown producer.
const ProducerInfo* find(const std::vector<ProducerInfo>& producers, ProducerId id) {
  const auto found = std::lower_bound(
      producers.begin(), producers.end(), id,
      [](const ProducerInfo& info, ProducerId wanted) { return info.producer_id < wanted; });
  return found != producers.end() && found->producer_id == id ? &*found : nullptr;
}

std::string described(const ProducerInfo& actual, const ReplayedProducer& expected) {
  return "producer " + std::to_string(expected.id) + " differs from a replay: epoch " +
         std::to_string(actual.epoch) + " and " + std::to_string(expected.epoch) +
         ", coordinator " + std::to_string(actual.coordinator_epoch) + " and " +
         std::to_string(expected.coordinator_epoch) + ", last timestamp " +
         std::to_string(actual.last_timestamp) + " and " + std::to_string(expected.last_timestamp) +
         ", transaction " + std::to_string(actual.txn_first_offset) + " and " +
         std::to_string(expected.txn_first_offset) + ", " + std::to_string(actual.batches.size()) +
         " and " + std::to_string(expected.batch_count) + " batches";
}

}  // namespace

void LogCheck::check_state() {
  history_.replay_to(count_, replay_);
  const Result<LogState> state = log_.state();
  if (!state.ok()) {
    add_violation(Invariant::kDoesNotOpen, "no state: " + to_string(state.error()));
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
  // A crash can bring deleted segments back, so the first segment is not the limit.
  for (const SegmentInfo& segment : state.segments)
    if (segment.base_offset <= offsets_.log_start) deleted_below_ = segment.base_offset;
  bool is_known_otherwise = false;
  for (const ReplayedProducer& expected : replay_.producers()) {
    const ProducerInfo* const actual = find(state.producers, expected.id);
    if (actual != nullptr && same_producer(*actual, expected)) continue;
    is_known_otherwise = true;
    if (learn(expected.id, actual)) continue;
    add_violation(Invariant::kSnapshotDiffers,
                  actual == nullptr ? "producer " + std::to_string(expected.id) + " is forgotten"
                                    : described(*actual, expected));
    return;
  }
  for (const ProducerInfo& actual : state.producers) {
    if (replay_.find(actual.producer_id) != nullptr) continue;
    is_known_otherwise = true;
    if (learn(actual.producer_id, &actual)) continue;
    add_violation(Invariant::kSnapshotDiffers,
                  "producer " + std::to_string(actual.producer_id) + " is not known to a replay");
    return;
  }
  if (is_known_otherwise) history_.replay_to(count_, out_.logs[number_].forgotten, replay_);
}

/// Records what the log has forgotten of a producer. Returns false if that cannot explain its
/// state.
bool LogCheck::learn(ProducerId id, const ProducerInfo* actual) {
  std::vector<Forgotten>& forgotten = out_.logs[number_].forgotten;
  std::optional<Forgotten> found = explain({id}, actual);
  if (!found && log_.options().cleanup_compact) {
    const auto earlier = std::ranges::find(forgotten, id, &Forgotten::producer);
    if (earlier != forgotten.end()) found = explain({id, 0, {}, earlier->settled}, actual);
    // More segments may have been deleted between the rebuild and this check.
    for (std::vector<Offset> lost = deleted_of_open_transaction(id); !found && !lost.empty();
         lost.pop_back())
      found = explain({id, 0, {}, lost}, actual);
  }
  if (!found) return false;
  std::erase_if(forgotten, [id](const Forgotten& entry) { return entry.producer == id; });
  if (*found != Forgotten{id}) forgotten.push_back(*found);
  return true;
}

/// Completes `entry`, which has the producer and its settled batches.
std::optional<Forgotten> LogCheck::explain(Forgotten entry, const ProducerInfo* actual) {
  std::optional<Offset> from = known_from(entry, actual);
  // An interrupted truncate_fully leaves a compacted prefix without snapshots, so the state is that
  // of the remaining batches. Below the log start no fetch shows whether a batch remains.
  for (std::size_t begin = 0; !from && history_.restarting != kNoOffset && begin <= first_;
       ++begin) {
    entry.compacted = compacted_away(begin);
    from = known_from(entry, actual);
  }
  if (!from) return std::nullopt;
  entry.below = *from;
  return entry;
}

/// The last offsets of the batches of the producer's open transaction in deleted segments.
std::vector<Offset> LogCheck::deleted_of_open_transaction(ProducerId id) {
  history_.replay_to(count_, {}, shorter_);
  std::vector<Offset> offsets;
  for (std::size_t i = 0; i < count_; ++i) {
    const SentBatch& batch = history_.batches[i];
    if (batch.sent.producer_id == id && shorter_.fates()[i].fate == Fate::kOpen &&
        batch.last_offset() < deleted_below_)
      offsets.push_back(batch.last_offset());
  }
  return offsets;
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

/// The offset from which a replay yields the producer's actual state.
std::optional<Offset> LogCheck::known_from(Forgotten entry, const ProducerInfo* actual) {
  const ProducerId id = entry.producer;
  const auto fits = [&](Offset from) {
    entry.below = from;
    history_.replay_to(count_, {entry}, shorter_);
    const ReplayedProducer* const rest = shorter_.find(id);
    if (actual == nullptr || rest == nullptr) return actual == nullptr && rest == nullptr;
    return same_producer(*actual, *rest);
  };
  if (fits(0)) return Offset{0};
  // An interrupted truncate_fully may have removed the batch that allowed compaction to remove
  // earlier ones.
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

bool LogCheck::same_producer(const ProducerInfo& actual, const ReplayedProducer& expected) const {
  // An interrupted truncate_fully can reopen a transaction whose first batches were compacted away.
  // The replay models that by forgetting a prefix, and with it older markers that the log still
  // has.
  const bool markers_forgotten = history_.truncated && expected.coordinator_epoch < 0 &&
                                 expected.txn_first_offset != kNoOffset &&
                                 expected.txn_first_offset < history_.compacted;
  if (actual.epoch != expected.epoch || actual.last_timestamp != expected.last_timestamp ||
      (actual.coordinator_epoch != expected.coordinator_epoch && !markers_forgotten) ||
      actual.txn_first_offset != expected.txn_first_offset) {
    return false;
  }
  // A snapshot holds only a producer's last batch; the sidecar holds all five.
  const std::span<const ReplayedBatch> cached = expected.cached();
  // Of those before the last one, compaction may have taken some.
  const bool compacted = !cached.empty() && cached.front().last_offset < history_.compacted;
  if (compacted) return !actual.batches.empty() && same_batch(actual.batches.back(), cached.back());
  if (actual.batches.empty() != cached.empty()) return false;
  // A reload keeps the older batches that were in memory, even if the files no longer show them.
  const std::size_t common = std::min(actual.batches.size(), cached.size());
  const std::span<const ProducerInfo::Batch> all(actual.batches);
  for (const ProducerInfo::Batch& older : all.first(all.size() - common)) {
    if (older.last_offset >= offsets_.log_start || !was_sent(history_, actual, older)) return false;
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
    add_violation(Invariant::kSnapshotDiffers, "the transaction open since offset " +
                                                   std::to_string(producer.txn_first_offset) +
                                                   " is not listed");
    return;
  }
  if (expected != state.open_txns.size()) {
    add_violation(Invariant::kSnapshotDiffers, "a transaction is listed as open that is none");
  }
}

/// Checks the entries that begin at or above the log start; lower ones may or may not remain. A log
/// that forgot the start of a transaction indexes it from its first known batch, and one that
/// forgot another open transaction stores a later stable offset. A lost index is rebuilt from the
/// remaining segments alone, even if the transaction has since ended and all producers are known.
void LogCheck::check_aborted(const LogState& state) {
  const Offset start = offsets_.log_start;
  const bool is_exact = !history_.truncated && !history_.forgot &&
                        out_.logs[number_].forgotten.empty() && !options_.derived_lost;
  if (!is_exact) history_.replay_to(count_, {}, shorter_);
  const std::vector<ReplayedTxn>& all = is_exact ? replay_.aborted() : shorter_.aborted();
  const auto same = [&](const AbortedTxnInfo& actual, const ReplayedTxn& expected) {
    if (expected.last_offset < history_.compacted) {
      return actual.producer_id == expected.producer_id &&
             actual.last_offset == expected.last_offset;
    }
    // A rebuilt entry starts at the first batch that compaction left. check_visible proves that it
    // still hides every aborted record. Any crash can cause a rebuild.
    const bool shortened =
        expected.first_offset < history_.compacted && actual.first_offset > expected.first_offset;
    const bool first_same = shortened || actual.first_offset == expected.first_offset ||
                            (!is_exact && expected.first_offset < start);
    const Offset stable = std::max(actual.last_stable_offset, start);
    const Offset expected_stable = std::max(expected.last_stable, start);
    const bool may_be_later = !is_exact || expected.last_stable < history_.compacted;
    const bool stable_same =
        stable == expected_stable ||
        (may_be_later && stable > expected_stable && stable <= expected.last_offset + 1);
    return actual.producer_id == expected.producer_id &&
           actual.last_offset == expected.last_offset && first_same && stable_same;
  };
  const std::vector<ReplayedTxn> rebuilt =
      is_exact ? aborted_of_what_remains(state) : std::vector<ReplayedTxn>{};
  const auto same_as_rebuilt = [&](const AbortedTxnInfo& actual) {
    return std::any_of(rebuilt.begin(), rebuilt.end(), [&](const ReplayedTxn& txn) {
      return txn.last_offset == actual.last_offset && same(actual, txn);
    });
  };
  std::size_t must = 0;
  // An entry is deleted with the last of its data.
  const auto counts = [&](const ReplayedTxn& txn) {
    return txn.first_offset >= start && txn.first_offset >= history_.compacted;
  };
  for (const ReplayedTxn& expected : all)
    must += counts(expected) ? 1U : 0U;
  std::size_t found = 0;
  auto expected = all.begin();
  for (const AbortedTxnInfo& actual : state.aborted_txns) {
    if (actual.first_offset < start) continue;
    while (expected != all.end() && expected->last_offset < actual.last_offset)
      ++expected;
    const bool right = expected != all.end() && same(actual, *expected);
    if (!right && (expected == all.end() || !same_as_rebuilt(actual))) {
      add_violation(Invariant::kSnapshotDiffers,
                    "the transaction from offset " + std::to_string(actual.first_offset) +
                        ", aborted at " + std::to_string(actual.last_offset) +
                        ", is wrongly indexed");
      return;
    }
    if (!right) out_.logs[number_].index_forgot = true;
    found += counts(*expected) ? 1U : 0U;
    ++expected;
  }
  if (found == must) return;
  add_violation(Invariant::kSnapshotDiffers, std::to_string(must) +
                                                 " aborted transactions are to be " + "indexed, " +
                                                 std::to_string(found) + " are");
}

/// The aborted transactions according to a replay of the remaining segments alone.
std::vector<ReplayedTxn> LogCheck::aborted_of_what_remains(const LogState& state) const {
  if (state.segments.empty()) return {};
  const Offset base = std::min(state.segments.front().base_offset, offsets_.log_start);
  history_.replay_to(count_, {{kNoProducerId, base}}, shorter_);
  return shorter_.aborted();
}

/// The leader epoch history must match each batch's own epoch, and have no entry past the log end.
void LogCheck::check_epochs(const LogState& state) {
  const std::vector<LeaderEpochInfo>& epochs = state.leader_epochs;
  if (!epochs.empty() && epochs.back().start_offset > offsets_.log_end) {
    add_violation(Invariant::kSnapshotDiffers,
                  "leader epoch " + std::to_string(epochs.back().epoch) + " begins at offset " +
                      std::to_string(epochs.back().start_offset) + ", past the log end " +
                      std::to_string(offsets_.log_end));
    return;
  }
  auto next = epochs.begin();
  LeaderEpoch current = kNoLeaderEpoch;
  for (const EpochOfBatch& batch : epochs_) {
    for (; next != epochs.end() && next->start_offset <= batch.last_offset; ++next)
      current = next->epoch;
    if (batch.epoch == current) continue;
    add_violation(Invariant::kSnapshotDiffers,
                  "the batch that ends at offset " + std::to_string(batch.last_offset) +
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
  add_violation(Invariant::kLsoWrong,
                "last stable offset is " + std::to_string(offsets_.last_stable) + ", not " +
                    std::to_string(most) + ", with high watermark " + std::to_string(high));
}

}  // namespace oncelog::torture
