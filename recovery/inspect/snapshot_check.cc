// Compares a snapshot with the producer state replayed from the log alone.
#include "recovery/inspect/snapshot_check.h"

#include <optional>
#include <unordered_set>

namespace oncelog {
namespace {

std::optional<ProducerBatch> last_batch(const ProducerEntry& entry) {
  if (entry.batch_count == 0) return std::nullopt;
  return entry.cached().back();
}

std::string compare_batches(const ProducerBatch& saved, const ProducerBatch& seen) {
  if (saved.last_sequence == seen.last_sequence && saved.offset_delta == seen.offset_delta) {
    return {};
  }
  return "the batch that ends at offset " + std::to_string(seen.last_offset) +
         " has last sequence " + std::to_string(seen.last_sequence) + ", but the snapshot has " +
         std::to_string(saved.last_sequence);
}

}  // namespace

void SnapshotCheck::add(const ScannedBatch& batch) {
  if (batch.header.last_offset() < log_start_) return;
  std::vector<AbortedTxn> ignored;
  replay_.add(batch, ignored);
}

Result<std::vector<SnapshotFault>> SnapshotCheck::contradictions(
    const ProducerList& snapshot, const IsCovered& is_covered) const {
  const auto is_replayed = [&](Offset offset) {
    return offset < log_start_ ? Result<bool>(false) : is_covered(offset);
  };
  std::vector<SnapshotFault> out;
  std::unordered_set<ProducerId> saved_ids;
  for (const auto& [producer_id, saved] : snapshot) {
    saved_ids.insert(producer_id);
    const auto report = [&out, id = producer_id](const std::string& what, Offset offset) {
      out.push_back({"producer " + std::to_string(id) + ": " + what, offset});
    };
    const std::optional<ProducerEntry> seen = replay_.state().find(producer_id);
    const std::optional<ProducerBatch> saved_last = last_batch(saved);
    const std::optional<ProducerBatch> seen_last = seen ? last_batch(*seen) : std::nullopt;
    if (seen && seen->epoch > saved.epoch) {
      report("the log has epoch " + std::to_string(seen->epoch) + ", not " +
                 std::to_string(saved.epoch),
             seen_last ? seen_last->last_offset : kNoOffset);
    }
    // An entry without a batch is that of a producer that expired and then got a marker.
    if (seen_last && saved_last && seen_last->last_offset > saved_last->last_offset &&
        seen->epoch == saved.epoch) {
      report("the log has a batch that ends at offset " + std::to_string(seen_last->last_offset) +
                 ", later than the snapshot's last one",
             seen_last->last_offset);
    } else if (seen_last && saved_last && seen_last->last_offset == saved_last->last_offset) {
      const std::string what = compare_batches(*saved_last, *seen_last);
      if (!what.empty()) report(what, seen_last->last_offset);
    } else if (saved_last) {
      ONCELOG_TRY_ASSIGN(const bool covered, is_replayed(saved_last->last_offset));
      if (covered) {
        report("its last batch does not end at offset " + std::to_string(saved_last->last_offset),
               saved_last->last_offset);
      }
    }
    const Offset seen_txn = seen ? seen->txn_first_offset : kNoOffset;
    if (seen_txn == saved.txn_first_offset) continue;
    const Offset claimed = saved.has_open_txn() ? saved.txn_first_offset : seen_txn;
    ONCELOG_TRY_ASSIGN(const bool covered, is_replayed(claimed));
    if (covered) {
      report("its open transaction begins at " + std::to_string(seen_txn) + ", not at " +
                 std::to_string(saved.txn_first_offset) + " (-1: none)",
             claimed);
    }
  }
  for (const OngoingTxn& txn : replay_.state().txns().open()) {
    if (saved_ids.contains(txn.producer_id)) continue;
    out.push_back({"producer " + std::to_string(txn.producer_id) +
                       ": missing from the snapshot, but has an open transaction from offset " +
                       std::to_string(txn.first_offset),
                   txn.first_offset});
  }
  return out;
}

}  // namespace oncelog
