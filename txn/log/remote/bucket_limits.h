// The bucket's retention.ms and retention.bytes, where they overrule those of a log.
// A log that returns from a backup can have outdated settings. No I/O.
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "oncelog/log_options.h"
#include "oncelog/remote.h"

namespace oncelog {

class BucketLimits {
 public:
  /// False until the first `compare`.
  bool are_known() const { return are_known_; }
  bool overrules() const { return kept_[0] != 0 || kept_[1] != 0; }
  /// Keeps each limit of `manifest` that is longer than that of `options`, unless `copy` shows that
  /// the log has shortened it since. Returns a warning about those that are new, or nothing.
  std::string compare(const RemoteManifest& manifest, const RemoteManifest& copy,
                      const LogOptions& options, bool is_unconfirmed);
  /// Forgets the limits that the log's new options reach.
  void settle(const LogOptions& options);
  /// `options` with the limits that are in force.
  LogOptions extend(LogOptions options) const;
  /// Gives a new copy the log's own value of each kept limit, so that the next open finds the
  /// difference again.
  void record_in(RemoteManifest& copy, const LogOptions& options) const;

 private:
  bool are_known_ = false;
  std::array<std::int64_t, 2> kept_{};  // 0: none; -1: unlimited
};

}  // namespace oncelog
