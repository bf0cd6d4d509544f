// Downloads and verifies a range of a log's uploaded records, before a replica is set aside whose
// new copy may need them.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <stop_token>

#include "oncelog/remote.h"

namespace oncelog::tools::broker {

struct ReplicationContext;

/// THREADS  the main loop, under the lock in context.h.
class UploadedRangeCheck : public std::enable_shared_from_this<UploadedRangeCheck> {
 public:
  UploadedRangeCheck(std::shared_ptr<ReplicationContext> context, RemoteLogId log, Offset start,
                     Offset end);
  UploadedRangeCheck(const UploadedRangeCheck&) = delete;
  UploadedRangeCheck& operator=(const UploadedRangeCheck&) = delete;
  ~UploadedRangeCheck() { stop_.request_stop(); }

  /// Repeats the check until it passes.
  void start();
  bool is_for(Offset start, Offset end) const { return start == start_ && end == end_; }
  bool has_passed() const { return result_ && result_->ok(); }
  bool is_failing() const { return result_ && !result_->ok(); }

 private:
  const std::shared_ptr<ReplicationContext> context_;
  const RemoteLogId log_;
  const Offset start_;
  const Offset end_;
  std::stop_source stop_;
  std::optional<Status> result_;
  std::int64_t pause_ms_ = 250;
};

}  // namespace oncelog::tools::broker
