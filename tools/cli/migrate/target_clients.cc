// Opens a transactional producer only if a partition needs one, because it needs more permissions.
#include "tools/cli/migrate/target_clients.h"

#include <algorithm>
#include <string>

namespace oncelog::tools::migrate {

Status TargetClients::connect(std::int64_t batch_bytes, std::int64_t window_bytes_max,
                              Findings& findings) {
  const ClusterLimits& limits = plan_.limits;
  const auto open_groups = [&](bool stable) {
    groups_ = std::make_unique<TargetGroups>(options_.connection, options_.id, stable,
                                             limits.offsets_batch_bytes);
  };
  const auto writer_options = [&](const std::string& transactional_id) {
    return WriterOptions{{transactional_id, batch_bytes, limits.transaction_timeout_ms},
                         options_.id,
                         options_.transaction_bytes,
                         limits.offsets_batch_bytes,
                         window_bytes_max};
  };
  // Stable offsets would wait for the transaction of a run that has not been fenced yet.
  open_groups(false);
  ONCELOG_TRY(load_progress(*groups_, options_, plan_));
  ONCELOG_TRY(open_readers());
  ONCELOG_TRY(choose_modes());
  if (has_work(true)) {
    open_groups(!options_.dry_run);
    ONCELOG_TRY(open_writer(writer_options(options_.id), transactional_, findings));
    // The fenced run's last transaction has ended, with its progress and its markers.
    ONCELOG_TRY(load_progress(*groups_, options_, plan_));
    ONCELOG_TRY(choose_modes());
  }
  return has_work(false) ? open_writer(writer_options(""), idempotent_, findings) : Status();
}

Status TargetClients::open_readers() {
  std::int64_t overhead_bytes = 0;
  for (const PlannedTopic& topic : plan_.topics) {
    if (topic.has_phase(Phase::kCopying))
      overhead_bytes = std::max(overhead_bytes, topic.source->committed.key_and_headers_bytes_max);
  }
  overhead_bytes += kRecordOverheadBytes;
  ONCELOG_TRY_ASSIGN(idempotent_.reader,
                     TargetReader::open(options_.connection, overhead_bytes, false));
  ONCELOG_TRY_ASSIGN(transactional_.reader,
                     TargetReader::open(options_.connection, overhead_bytes, true));
  return {};
}

/// Stored progress has its mode. A run that was interrupted in its first transaction stored none.
Status TargetClients::choose_modes() {
  for (PlannedTopic& topic : plan_.topics) {
    for (PlannedPartition& partition : topic.partitions) {
      const TopicPartition& name = partition.log->name;
      if (partition.has_stored_progress || partition.progress.transactional ||
          name.partition >= topic.existing_partitions)
        continue;
      ONCELOG_TRY_ASSIGN(partition.progress.transactional, has_only_uncommitted_batches(name));
    }
  }
  return {};
}

/// False for an empty partition.
Result<bool> TargetClients::has_only_uncommitted_batches(const TopicPartition& name) const {
  ONCELOG_TRY_ASSIGN(const TargetReader::Range all, idempotent_.reader->range_of(name));
  if (all.begin == all.end) return false;
  ONCELOG_TRY_ASSIGN(const TargetReader::Range stable, transactional_.reader->range_of(name));
  const Status read = transactional_.reader->read(name, stable, [](const rd_kafka_message_t&) {
    return make_error(ErrorCode::kAlreadyExists, "the target has a committed record");
  });
  if (!read.ok() && read.error().code != ErrorCode::kAlreadyExists) return read.error();
  return read.ok();
}

bool TargetClients::has_work(bool transactional) const {
  return std::ranges::any_of(plan_.topics, [&](const PlannedTopic& topic) {
    return std::ranges::any_of(topic.partitions, [&](const PlannedPartition& partition) {
      return partition.progress.phase != Phase::kDone &&
             partition.progress.transactional == transactional;
    });
  });
}

Status TargetClients::open_writer(const WriterOptions& writer, Mode& mode, Findings& findings) {
  if (options_.dry_run)
    return findings.refuse_unless(probe_producer(options_.connection, writer.producer));
  ONCELOG_TRY_ASSIGN(mode.writer, TargetWriter::open(options_.connection, writer, *groups_));
  return {};
}

const TargetReader& TargetClients::reader_of(const PlannedPartition& partition) const {
  return partition.progress.transactional ? *transactional_.reader : *idempotent_.reader;
}

Status TargetClients::select(PlannedPartition& partition, bool has_markers) {
  TargetWriter* const writer =
      (partition.progress.transactional ? transactional_ : idempotent_).writer.get();
  // An open transaction would time out while the other writer copies.
  if (writer != selected_) ONCELOG_TRY(commit());
  selected_ = writer;
  return writer->select(partition.log->name, partition.progress, has_markers);
}

}  // namespace oncelog::tools::migrate
