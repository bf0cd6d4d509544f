// Selects and visits the records of a read, for open logs and for the offline readers alike.
#pragma once

#include <cstddef>
#include <functional>
#include <span>

#include "oncelog/record_batch.h"
#include "oncelog/record_read.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

/// A batch of any magic. It is valid only during the visit.
struct SourceBatch {
  const BatchHeader& header;
  std::span<const std::byte> bytes;
  bool is_visible = false;  ///< neither a control batch nor aborted
  DecompressLimits limits = {};
};

/// The batches of a log that one isolation level can read.
class BatchSource {
 public:
  /// Returns whether to continue.
  using VisitBatch = std::function<Result<bool>(const SourceBatch&)>;

  BatchSource(const BatchSource&) = delete;
  BatchSource& operator=(const BatchSource&) = delete;
  virtual ~BatchSource() = default;

  /// The log start offset and the end for the isolation level, as of the construction.
  Offset start() const { return start_; }
  Offset end() const { return end_; }
  /// Visits the batches that have an offset in [`from`, `to`) and below `end()`, and returns the
  /// offset after all that it has covered. Its first reads are small, so that an early stop wastes
  /// little. Errors: kOffsetOutOfRange if `from` is outside the log, even for an empty range.
  virtual Result<Offset> scan(Offset from, Offset to, const VisitBatch& visit) = 0;

 protected:
  BatchSource(Offset start, Offset end) : start_(start), end_(end) {}

 private:
  const Offset start_;
  const Offset end_;
};

/// Errors: kInvalidArgument.
Status check_read_arguments(const RecordReadOptions& options, const RecordVisitor& visit);
/// The offset from which `read_selected` would visit. The source decides the isolation level.
Result<Offset> find_first_selected(BatchSource& source, const RecordReadOptions& options);
/// See RecordReadOptions. The source decides the isolation level.
Result<Offset> read_selected(BatchSource& source, const RecordReadOptions& options,
                             const RecordVisitor& visit);

}  // namespace oncelog
