// Walks the batches of a log through all its segment files, in order.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "storage/segment/segment_scanner.h"

namespace oncelog {

struct LogFile {
  Offset base_offset = 0;
  std::string path;
  std::int64_t end = -1;  ///< bytes to look at; -1: all
};

/// LIFETIME  borrows the file system. THREADS  one at a time.
class LogWalk {
 public:
  struct Options {
    Offset from = 0;            ///< batches that end below it are passed over
    bool headers_only = false;  ///< as ScanOptions
    std::size_t chunk_bytes = 1 << 20;
  };
  /// `log`: ascending by base offset.
  LogWalk(FileSystem& files, std::vector<LogFile> log, const Options& options);

  /// The next batch; valid until the next call. Nothing at the end of the log, or where a file has
  /// bytes that are no batch: then `bad_spot` says where, and the call after goes on in the next
  /// file. Errors are those of reading.
  Result<std::optional<ScannedBatch>> next();
  /// After a bad spot: the next call goes on at this byte of the same file instead.
  void resume_at(std::int64_t position);
  /// Of the last call of `next`. Zeros behind the last batch of a file are none.
  const std::optional<BadSpot>& bad_spot() const { return bad_spot_; }
  /// Of the batch or bad spot that `next` gave last. REQUIRES: it gave one.
  const LogFile& file() const { return log_[place_]; }

 private:
  bool enter_next_file();

  FileSystem& files_;
  const std::vector<LogFile> log_;
  const Options options_;
  std::size_t place_ = 0;
  std::size_t next_place_ = 0;
  std::int64_t begin_ = 0;  // in the next file
  std::shared_ptr<File> open_;
  std::optional<SegmentScanner> scanner_;
  std::optional<BadSpot> bad_spot_;
};

}  // namespace oncelog
