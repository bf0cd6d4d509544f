// A simulated machine with one tiered log, and what the tests do with it.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/control_record.h"
#include "oncelog/sim_bucket.h"
#include "oncelog/store.h"

#include "tests/support/sim_machine.h"

namespace oncelog::testing {

using Values = std::vector<std::string>;

inline const RemoteLogId kTieredLog{{"orders", 0}, "AAAAAAAAQACAAAAAAAAAAQ"};
inline const std::string kTieredPrefix = "orders-0/AAAAAAAAQACAAAAAAAAAAQ/";
inline const std::string kManifestKey = kTieredPrefix + "manifest";
inline const std::string kIdentityKey = "oncelog.bucket";

/// Keeps nothing locally that is uploaded, and everything in the bucket.
LogOptions tiered_options();
Buffer batch_of(const std::string& value, const RecordBatchOptions& options = {},
                TimestampMs timestamp = SimClock::kStartMs);
/// "OFFSET:VALUE" of each visible record from `from` on, or else the error's name as the last.
Values read_values(const Log& log, Offset from, Isolation isolation = Isolation::kReadCommitted);
/// Makes requests of one kind, for keys with this ending, have a fault.
void fail_requests(SimBucket& bucket, BucketRequest::Kind kind, const std::string& suffix,
                   BucketFault fault);
std::size_t count_objects(const SimBucket& bucket, const std::string& suffix);

class TieredNode {
 public:
  explicit TieredNode(const std::shared_ptr<SimBucket>& bucket,
                      const LogOptions& options = tiered_options());

  /// Starts a new process on another data directory, such as a backup.
  Status reopen_in(const std::string& data_dir);
  /// Starts a new process, and opens the log with its stored settings.
  Status reopen();
  void append(const std::string& value, TimestampMs timestamp = SimClock::kStartMs);
  /// Appends segments of two records each, whose values are their offsets.
  void append_segments(int count);
  void append_in_transaction(ProducerId producer, const std::string& value);
  void end_transaction(ProducerId producer, ControlType type);
  void roll();
  /// Uploads, and applies retention.
  void tier();
  /// Copies the leader's batches from this log's end up to `end`, and commits them on both.
  void follow(TieredNode& leader, Offset end);
  std::size_t count_events(StoreEvent::Kind kind);

  SimMachine machine;
  std::shared_ptr<Log> log;

 private:
  OpenLogOptions open_options_;
  std::string data_dir_ = "/data";
  std::map<ProducerId, Sequence> sequences_;
};

}  // namespace oncelog::testing
