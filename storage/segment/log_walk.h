// Iterates over the batches of a log across its segment files, in order.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "storage/base/assert.h"
#include "storage/segment/segment_scanner.h"

namespace oncelog {

struct LogFile {
  Offset base_offset = 0;
  std::string path;
  std::int64_t end = -1;  ///< bytes to scan; -1: all
};

/// LIFETIME  borrows the file system. THREADS  one at a time.
class LogWalk {
 public:
  struct Options {
    Offset from = 0;            ///< batches that end below this offset are skipped
    bool headers_only = false;  ///< as ScanOptions
    std::size_t chunk_bytes = 1 << 20;
    std::int64_t begin = 0;  ///< where to start in the file that holds `from`; a batch boundary
  };
  /// `log` must be sorted by base offset.
  LogWalk(FileSystem& files, std::vector<LogFile> log, const Options& options);

  /// The next batch, valid until the next call. Returns nullopt at the end of the log, or at an
  /// invalid batch: `invalid_batch` then describes it, and the next call continues with the next
  /// file. Fails only on I/O errors.
  Result<std::optional<ScannedBatch>> next();
  /// The invalid batch at which the last `next` stopped, if any. Trailing zeros do not count.
  const std::optional<InvalidBatch>& invalid_batch() const { return invalid_batch_; }
  /// The file of the batch, valid or not, that `next` last found. REQUIRES: it found one.
  const LogFile& file() const {
    ONCELOG_ASSERT(index_ < log_.size());
    return log_[index_];
  }

 private:
  bool enter_next_file();

  FileSystem& files_;
  const std::vector<LogFile> log_;
  Options options_;
  std::size_t index_ = 0;
  std::size_t next_index_ = 0;
  std::shared_ptr<File> open_;
  std::optional<SegmentScanner> scanner_;
  std::optional<InvalidBatch> invalid_batch_;
};

}  // namespace oncelog
