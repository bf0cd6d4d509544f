// The object `oncelog.heartbeat`. Its public reader is in oncelog/remote.h.
//
// For a restore, the heartbeat only prevents a mistake. The manifests fence the old node.
//
// FORMAT  docs/internals/file-formats.md#the-bucket
// THREADS  any thread; calls block.
#pragma once

#include <cstdint>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>

#include "txn/log/remote/root_object.h"

namespace oncelog {

struct StoredHeartbeat {
  bool is_missing() const { return contents.version.empty(); }
  std::int64_t next_serial() const { return beat ? beat->serial + 1 : 1; }

  RootObject::Contents contents = {};
  std::optional<RemoteHeartbeat> beat = {};  ///< none if the object is missing or invalid
  std::string token = {};                    ///< may be empty
};

/// Errors: kInvalidArgument.
Status check_heartbeat(const RemoteHeartbeat& heartbeat);

/// All errors are those of `request_failure`.
class HeartbeatObject {
 public:
  /// Borrows `store` and `counters`. Without a `member`, it is the heartbeat of the whole bucket.
  HeartbeatObject(ObjectStore& store, RemoteCounters& counters, const std::stop_token& stop,
                  std::string_view member = {});
  HeartbeatObject(const HeartbeatObject&) = delete;
  HeartbeatObject& operator=(const HeartbeatObject&) = delete;
  ~HeartbeatObject() = default;

  Result<StoredHeartbeat> read() const;
  /// Returns the result of this write, or of a concurrent one that has replaced `last`.
  Result<StoredHeartbeat> renew(const StoredHeartbeat& last, const RemoteHeartbeat& heartbeat,
                                const std::string& token) const;
  /// Tests whether the bucket accepts writes, by replacing a valid heartbeat with the same bytes.
  Status rewrite(const StoredHeartbeat& last) const;
  std::string url() const { return object_.url(); }

 private:
  const std::string key_;
  const StateFile format_{.name = key_, .bytes_max = 4096};
  RootObject object_;
};

}  // namespace oncelog
