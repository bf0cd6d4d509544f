// Rule B for the directories that a broker gives up: their segments are deleted only after the
// bucket has listed the objects. See docs/guides/tiered-storage.md#the-two-rules.
//
// A replica that is reassigned or copied again is replaced by one that can start at the bucket's
// end. If the bucket has lost an object, the old directory has the last copy of those records.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>

#include "oncelog/io.h"
#include "oncelog/log_options.h"
#include "oncelog/remote.h"

#include "tools/broker/net/lifetime.h"
#include "tools/broker/net/loop.h"
#include "tools/broker/net/scoped_timer.h"

namespace oncelog::tools::broker {

/// The pool for `check_uploaded`, whose requests can hang.
inline constexpr const char* kUploadedCopiesPool = "<uploaded copies>";
inline constexpr std::int64_t kUploadedCopiesRetryMs = 2'000;

/// A directory with segments of a tiered log.
struct GivenUpDirectory {
  std::string path;
  RemoteLogId log;
  Offset end = kUnlimited;  ///< the records from here on need no object
};

/// Checks that the bucket lists the objects of the uploaded records in `directory`. Blocks.
///
/// Errors:
/// - kRemoteUnavailable: a request failed; repeat the call.
/// - any other: there is no such proof.
Status check_uploaded(ObjectStore* bucket, FileSystem& files, const GivenUpDirectory& directory,
                      const std::stop_token& stop);

/// Checks the directories of reassigned tiered replicas, one at a time, and waits for a bucket that
/// fails. The logs stay in the store meanwhile, so the next start finds them again.
///
/// THREADS  the loop's.
class ReassignedReplicas {
 public:
  /// Receives the result of `check_uploaded`, which is not kRemoteUnavailable.
  using Checked = std::function<void(const Status&)>;

  ReassignedReplicas(Loop& loop, std::shared_ptr<ObjectStore> bucket, std::shared_ptr<Io> io);
  ReassignedReplicas(const ReassignedReplicas&) = delete;
  ReassignedReplicas& operator=(const ReassignedReplicas&) = delete;
  ~ReassignedReplicas() { stop(); }

  /// Once `is_topic_deleted` returns true, the check succeeds without the bucket.
  void check(GivenUpDirectory directory, std::function<bool()> is_topic_deleted, Checked done);
  /// No callback runs afterwards.
  void stop();

 private:
  struct Waiting {
    GivenUpDirectory directory;
    std::function<bool()> is_topic_deleted;
    Checked done;
    bool is_reported = false;
  };

  void check_next();
  void on_checked(const Status& status);
  void wait_for_bucket(const Error& failure);

  Loop& loop_;
  const std::shared_ptr<ObjectStore> bucket_;
  const std::shared_ptr<Io> io_;
  std::deque<Waiting> waiting_;  // the first is being checked, or waits for `timer_`
  std::stop_source stop_;
  ScopedTimer timer_;
  Lifetime lifetime_;
};

}  // namespace oncelog::tools::broker
