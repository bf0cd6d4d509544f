// Reads and verifies the records that a replica's new copy needs, before its files are set aside.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>

#include "oncelog/log.h"

namespace oncelog::tools::broker {

struct ReplicationContext;

/// It repeats the check until it passes, and logs the first failure.
///
/// THREADS  the main loop, under the lock in context.h.
class CopySourceCheck : public std::enable_shared_from_this<CopySourceCheck> {
 public:
  struct Source {
    const char* pool;
    std::function<Status(const std::stop_token&)> verify;  ///< runs on that pool
    std::function<void(const Error&)> report;
  };

  /// Starts to download the uploaded records from `start` up to `end`.
  static std::shared_ptr<CopySourceCheck> of_bucket(std::shared_ptr<ReplicationContext> context,
                                                    const Log& log, Offset start, Offset end);
  /// Starts to scrub the local segments. Corruption makes the replica damaged.
  static std::shared_ptr<CopySourceCheck> of_disk(std::shared_ptr<ReplicationContext> context,
                                                  const std::shared_ptr<Log>& log);

  CopySourceCheck(std::shared_ptr<ReplicationContext> context, Source source);
  CopySourceCheck(const CopySourceCheck&) = delete;
  CopySourceCheck& operator=(const CopySourceCheck&) = delete;
  ~CopySourceCheck() { stop_.request_stop(); }

  bool has_passed() const { return result_ && result_->ok(); }
  bool is_failing() const { return result_ && !result_->ok(); }

 private:
  std::shared_ptr<CopySourceCheck> start();

  const std::shared_ptr<ReplicationContext> context_;
  const Source source_;
  std::stop_source stop_;
  std::optional<Status> result_;
  std::int64_t pause_ms_ = 250;
};

}  // namespace oncelog::tools::broker
