// A partition directory as the source of a copy. Another process may be writing to it.
//
// THREADS  one thread; calls block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/io.h"
#include "oncelog/partition_copy.h"
#include "oncelog/partition_directory.h"
#include "oncelog/result.h"

#include "recovery/inspect/partition_view.h"
#include "txn/log/copy/copy_source.h"

namespace oncelog {

class DirectorySource final : public CopySource {
 public:
  DirectorySource(FileSystem& files, Clock& clock, std::string directory,
                  const CopyOptions& options)
      : files_(files),
        clock_(clock),
        view_(files),
        directory_(std::move(directory)),
        options_(options) {}

  /// Covers the whole of each sealed segment, and the active segment's valid batches so far,
  /// including those that are only in a journal.
  /// kDamaged if recovery would keep or save any of the active segment's remaining bytes.
  Result<SourceLog> describe() override;
  Result<Offset> confirm(const SourceFiles& described) override;
  /// Whether the last description loaded the log, and found no corruption and no loss below the
  /// high watermark. A log without a sidecar is usually not loaded.
  bool is_known_intact() const { return is_load_intact_ && view_.journal().corruption.ok(); }

 private:
  /// Identifies the contents of the active segment, which a truncation changes in place.
  struct LastBatch {
    std::int64_t position = 0;
    std::vector<std::byte> header;  // empty if there is no batch
  };

  Result<std::vector<Offset>> list_base_offsets() const;
  Status add_sealed_segments(const std::vector<Offset>& bases, Offset recovery_point,
                             SourceLog& log) const;
  Status add_active_segment(Offset base_offset, Offset recovery_point, SourceLog& log);
  Status check_against_sidecar(const PartitionDirectory& partition, SourceLog& log);
  bool is_persistent(const Error& fault, bool in_use);
  Status read_known_end(SourceLog& log) const;
  Result<bool> is_active_unchanged(Offset base_offset, Offset first_base) const;
  Result<SourceSegment> describe_sealed(Offset base_offset) const;
  std::string segment_path(Offset base_offset) const;

  FileSystem& files_;
  Clock& clock_;
  PartitionView view_;  // of the last description
  const std::string directory_;
  const CopyOptions options_;
  std::shared_ptr<File> active_;  // held open, so that it stays readable after retention
  Offset active_base_ = 0;
  LastBatch last_batch_;
  int descriptions_ = 0;
  bool is_load_intact_ = false;
  std::uint64_t truncations_ = 0;  // suspected; each one invalidates all fingerprints
  Error last_fault_;
  int fault_sightings_ = 0;  // consecutive descriptions that found `last_fault_`
};

}  // namespace oncelog
