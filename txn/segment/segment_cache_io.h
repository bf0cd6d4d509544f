// A store's Io together with its segment cache, which gives up descriptors on demand.
//
// A call that fails with EMFILE or ENFILE evicts cached segments and is repeated, so files kept
// open for readers do not prevent a roll, a checkpoint or another fetch.
//
// THREADS  as the wrapped Io.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "oncelog/io.h"

#include "txn/segment/log_segment.h"

namespace oncelog {

class SegmentCacheIo final : public Io {
 public:
  SegmentCacheIo(std::shared_ptr<Io> inner, std::size_t segments_max);
  SegmentCacheIo(const SegmentCacheIo&) = delete;
  SegmentCacheIo& operator=(const SegmentCacheIo&) = delete;
  ~SegmentCacheIo() override;

  SegmentCache& cache();

  FileSystem& files() override;
  Executor& executor() override { return inner_->executor(); }
  Clock& clock() override { return clock_; }
  Result<std::unique_ptr<IoQueue>> make_queue() override { return inner_->make_queue(); }
  std::string description() const override { return inner_->description(); }
  bool has_threads() const noexcept override { return has_threads_; }

 private:
  class EvictingFileSystem;

  // Declared first: destroying the wrapped Io finishes background tasks, which may use it.
  const std::unique_ptr<EvictingFileSystem> files_;
  // The append path reads these two, so they are not forwarded.
  Clock& clock_;
  const bool has_threads_;
  const std::shared_ptr<Io> inner_;
};

}  // namespace oncelog
