// Names and descriptions of the guarantees.
#include "tools/torture/check/violation.h"

namespace oncelog::torture {
namespace {

struct GuaranteeText {
  std::string_view name;
  std::string_view sentence;
};

constexpr auto kGuaranteeTexts = std::to_array<GuaranteeText>({
    {"acknowledged_lost", "No acknowledged record or group offset is lost."},
    {"hole", "Batches have consecutive offsets, and a crash removes only a suffix."},
    {"value_changed", "A stored record keeps its offset and its bytes."},
    {"came_back", "Truncated, deleted or rejected data does not reappear."},
    {"read_lost", "A record that readers could see survives a crash."},
    {"not_idempotent", "A second recovery changes no file."},
    {"snapshot_differs", "Producer state, transactions and leader epochs equal a full replay."},
    {"damage_silent", "Corruption of durable data is reported."},
    {"watermark_back", "The log start offset, high watermark and LSO do not decrease."},
    {"broker_loses", "Kafka would lose no acknowledged record from the same files."},
    {"broker_shows_aborted", "Kafka hides aborted and open transactions in the same files."},
    {"sequence_twice", "A producer's sequence is stored once and in order."},
    {"retry_moved", "A retried batch is acknowledged with its original offset."},
    {"aborted_visible", "read_committed returns exactly the committed records."},
    {"lso_wrong", "The last stable offset stops at the oldest open transaction."},
    {"fenced_wrote", "A fenced producer cannot write."},
    {"ack_after_error", "After a failed append, nothing is acknowledged until a reload."},
    {"ack_before_sync", "A durable append is synced before it is acknowledged."},
    {"index_wrong", "Lookups by offset and timestamp agree with the log."},
    {"does_not_open", "The store and its logs open after a crash or a shutdown."},
    {"leak", "No file descriptor, temporary file or task outlives the store."},
    {"transaction_split", "A transaction ends with the decided outcome in all partitions."},
    {"unexpected_error", "Without a fault, a valid call succeeds."},
    {"backup_changed", "A completed backup never changes."},
    {"wrong_directory", "A log is stored only in its own data directory."},
    {"replicas_differ", "Replicas hold the same batches below the high watermark."},
    {"exposed_replaced", "A batch below a high watermark is never replaced or dropped."},
    {"isr_incomplete", "ISR and ELR members have flushed all batches below the high watermark."},
    {"cluster_stuck", "After the faults end, every ISR is full and clients make progress."},
    {"transaction_hangs", "Every transaction ends, also if its producer or coordinator is gone."},
    {"offset_regressed", "A group's committed offset does not return to an earlier value."},
    {"two_owners", "No partition belongs to two members of a consumer group at once."},
    {"full_disk_wrong", "A full disk rejects appends but allows fetches, markers and deletion."},
    {"stays_full", "Appends resume when disk space is freed."},
    {"access_reverted", "Changes of ACLs and users are atomic, and durable if acknowledged."},
    {"corruption_spread", "Corruption affects no other segment, and undoing it restores the log."},
    {"corruption_hidden", "No operation hides a corrupt segment from a later scrub."},
    {"corruption_served", "A verified fetch returns no corrupt batch, and no fetch a known one."},
    {"corruption_blocks", "A backup copies a corrupt batch, and a truncation removes it."},
    {"false_alarm", "Intact files are not reported as corrupt."},
    {"call_hangs", "Every call returns, also during another one or on a full disk."},
    {"bucket_loses", "A manifest is never truncated, and every object that it lists exists."},
    {"deleted_early", "A tiered log loses records only to retention or a request."},
    {"tiering_stuck", "After the faults end, uploads, followers and local retention catch up."},
    {"scan_unbounded", "A recovery or reload scans at most one segment below its checkpoints."},
});
static_assert(kGuaranteeTexts.size() == kInvariants);

}  // namespace

std::string_view to_string(Invariant invariant) noexcept {
  return kGuaranteeTexts.at(static_cast<std::size_t>(invariant)).name;
}

std::string_view guarantee_of(Invariant invariant) noexcept {
  return kGuaranteeTexts.at(static_cast<std::size_t>(invariant)).sentence;
}

void CheckCounts::add(const CheckCounts& other) {
  for (std::size_t i = 0; i < kInvariants; ++i)
    counts_[i] += other.counts_[i];
}

}  // namespace oncelog::torture
