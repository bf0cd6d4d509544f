// The state that the steps of the tiered workload share: the replicas of one log, and their bucket.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "oncelog/sim_bucket.h"
#include "oncelog/store.h"

#include "tools/torture/harness/machine.h"
#include "tools/torture/sim/run.h"
#include "tools/torture/tiered/history.h"

namespace oncelog::torture::tiered {

using store_level::one_of;

/// Producer 0 is idempotent, and the others are transactional.
inline constexpr ProducerId kProducers = 3;

/// The configuration of one run, drawn from its seed.
struct Setup {
  std::size_t replicas = 1;
  bool assigns_epochs = true;  ///< an embedded log need not
  StoreOptions store;
  std::size_t list_entries_max = 1000;
};

struct Backup {
  int directories = 0;
  History history;
};

struct Replica {
  Replica(std::size_t index, Machine host) : number(index), machine(std::move(host)) {}

  const std::size_t number;
  Machine machine;
  int directories = 0;             ///< the data directories are /aN and /bN
  std::int64_t segment_bytes = 0;  ///< differs between the replicas
  History history;                 ///< equals the log unless it `needs_reopen`
  Offset durable_end = 0;
  Offset deleted_end = 0;  ///< by an acknowledged call
  std::optional<Backup> backup;

  FetchBuffer buffer;  ///< for `fetch_async`
  std::shared_ptr<Store> store;
  std::shared_ptr<Log> log;
  bool leads = false;         ///< also a deposed leader that has not resigned
  bool needs_reopen = false;  ///< a call failed, so the log may be offline or its end unknown
};

class World {
 public:
  World(const RunOptions& run_options, const Setup& run_setup, Tally& run_tally);
  World(const World&) = delete;
  World& operator=(const World&) = delete;
  ~World();

  /// Returns whether a call succeeded before any crash. An error is a violation unless it is kBusy
  /// or a fault explains its code.
  bool succeeded(Replica& replica, std::string_view call, const Status& status);
  /// As above for a call that changes the log's batches, which are unknown after an error.
  bool changed(Replica& replica, std::string_view call, const Status& status);
  /// Counts a check, and reports `what` unless the guarantee `holds`.
  void expect(bool holds, Invariant invariant, const Replica& replica, const std::string& what);
  void trace(const std::string& line) const;

  /// Starts a call with `start(done)`, and polls the store until it has a result.
  template <class Outcome, class Start>
  Outcome await(Replica& replica, const Start& start) {
    const auto outcome = std::make_shared<std::optional<Outcome>>();
    start([outcome](Outcome result) { outcome->emplace(std::move(result)); });
    if (poll_until(replica, [&outcome] { return outcome->has_value(); }))
      return std::move(**outcome);
    return make_error(ErrorCode::kIo, "the call has no response");
  }

  bool is_usable(const Replica& replica) const;
  LogOptions options_of(const Replica& replica) const;
  /// The bucket's manifest, read without a request. It is empty if there is none.
  RemoteManifest read_manifest() const;
  std::string key_of(std::string_view name) const;
  TimestampMs now_ms() const;
  /// Notes in the histories which batches total retention may delete now.
  void allow_retention();
  void clear_bucket_faults() { bucket_faults = nullptr; }

  const RunOptions& run;
  const Setup& setup;
  Tally& tally;
  const RemoteLogId id{{"t", 0}, "AAAAAAAAAAAAAAAAAAAAAw"};
  const std::shared_ptr<SimBucket> bucket;
  std::deque<Replica> replicas;
  LogOptions options;  ///< of the topic

  Replica* leader = nullptr;
  LeaderEpoch epoch = kNoLeaderEpoch;
  History official;           ///< what the last leader has appended; includes the bucket's records
  Offset committed_end = 0;   ///< a replica needs these offsets for a clean election
  Offset uploaded_end = 0;    ///< of the manifest, when it was last checked
  Offset producers_from = 0;  ///< a replica may lack the producers of earlier batches
  int last_number = 0;        ///< of values, producer epochs and directories

  std::string step;  ///< for reports
  std::function<BucketFault(const BucketRequest&)> bucket_faults;
  bool met_bucket_fault = false;  ///< in this step
  /// Runs before each request to the bucket, to play concurrent callers.
  std::function<void()> interference;
  /// Whether a call is in progress on this thread, so that the store cannot be polled or stopped.
  bool is_nested = false;

 private:
  BucketFault on_request(const BucketRequest& request);
  bool poll_until(Replica& replica, const std::function<bool()>& is_done);
};

}  // namespace oncelog::torture::tiered
