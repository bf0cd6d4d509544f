// The producers and consumers of one attempt, and the mode in which each partition is copied.
//
// A partition continues in the mode in which it was begun. With transactions, an interruption may
// have left an open transaction and aborted records, which only that mode ends and skips. Without
// them, the target may be ahead of the stored progress. Other partitions follow the options.
//
// THREADS  one thread. After an error, discard this object and the plan.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "tools/cli/migrate/findings.h"
#include "tools/cli/migrate/target_plan.h"
#include "tools/cli/migrate/target_reader.h"
#include "tools/cli/migrate/target_writer.h"

namespace oncelog::tools::migrate {

class TargetClients {
 public:
  /// Both arguments outlive this object.
  TargetClients(const TargetOptions& options, TargetPlan& plan) : options_(options), plan_(plan) {}

  /// Loads the progress into the plan, and fences an earlier run that used transactions. A dry run
  /// only checks that it could write, and adds its refusals to `findings`.
  Status connect(std::int64_t batch_bytes, std::int64_t window_bytes_max, Findings& findings);

  // The other calls require that `connect` has succeeded.
  TargetGroups& groups() { return *groups_; }
  const TargetReader& reader_of(const PlannedPartition& partition) const;
  /// As in `TargetWriter`, with the writer for the partition's mode. REQUIRES: `connect` found the
  /// partition unfinished, and this is not a dry run.
  Status select(PlannedPartition& partition, bool has_markers = false);
  Status send(const RecordView& record, Compression compression) {
    return selected_->send(record, compression);
  }
  Status commit() { return selected_ != nullptr ? selected_->commit() : Status(); }

 private:
  struct Mode {
    std::optional<TargetReader> reader;
    std::unique_ptr<TargetWriter> writer;
  };

  Status open_readers();
  Status choose_modes();
  Result<bool> has_only_uncommitted_batches(const TopicPartition& name) const;
  bool has_work(bool transactional) const;
  Status open_writer(const WriterOptions& writer, Mode& mode, Findings& findings);

  const TargetOptions& options_;
  TargetPlan& plan_;
  std::unique_ptr<TargetGroups> groups_;  // outlives the writers
  Mode idempotent_;
  Mode transactional_;
  TargetWriter* selected_ = nullptr;
};

}  // namespace oncelog::tools::migrate
