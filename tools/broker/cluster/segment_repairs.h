// Repairs damaged replicas in place: checks each segment against its summary, and replaces those
// that fail with the same batches from another replica. See rule 4 in health_rules.h.
//
// A repair reads the whole local replica once. The whole partition must be copied instead if the
// others have compacted or deleted part of the range, the segment has uncommitted batches or no
// summary, a shortened one has lost batches that have none, or the broker lacks Read on the topic.
//
// The replicas take turns, one segment at a time, so they share one rate and one connection, and a
// large replica or one that must wait does not delay the others.
// THREADS  the loop's. One step at a time runs on a worker.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "oncelog/store.h"

#include "tools/broker/cluster/range_fetcher.h"
#include "tools/broker/cluster/repair_budget.h"
#include "tools/broker/cluster/replica_logs.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/options/broker_options.h"
#include "tools/common/metadata/cluster_metadata.h"

namespace oncelog::tools::broker {

class SegmentRepairs {
 public:
  struct Outcome {
    /// The reopened log. It is still damaged if the repair ended because no other replica leads.
    std::shared_ptr<Log> log = nullptr;
    bool is_repaired = false;
    WholeCopy whole_copy = {};  ///< needed if there is no `log`
  };
  struct Listener {
    std::function<void(const TopicPartition&, Outcome)> finished;
    std::function<void()> cancelled;  ///< `is_cancelling` has become false
  };

  /// The references outlive this. `options` has `cluster`.
  SegmentRepairs(Loop& loop, const BrokerOptions& options, std::shared_ptr<Store> store,
                 const ClusterMetadata& image, std::shared_ptr<RepairBudget> budget,
                 Listener listener);
  SegmentRepairs(const SegmentRepairs&) = delete;
  SegmentRepairs& operator=(const SegmentRepairs&) = delete;
  ~SegmentRepairs();

  /// Closes the log, and later reopens it with `settings`. REQUIRES: nothing else uses the log.
  void start(const TopicPartition& name, const TopicId& id, const LogSettings& settings);
  bool contains(const TopicPartition& name) const { return jobs_.contains(name); }
  /// Ends a repair without an outcome. Ignores an unknown name.
  void cancel(const TopicPartition& name);
  /// Whether a cancelled repair may still use its directory.
  bool is_cancelling() const;
  /// Cancels all repairs, and calls the listener no more.
  void stop();
  std::int64_t fetched_bytes() const { return fetcher_.fetched_bytes(); }

 private:
  struct Job;

  /// Runs `work` on a worker. Then runs `done` with its result, unless the job was cancelled.
  template <class Work, class Done>
  void run(Work work, Done done);
  void start_turn();
  void end_turn(std::int64_t pause_ms = 0);
  void take_step();
  void check_segment();
  void begin_copy();
  void fetch_batches();
  void store_batches(const RangeFetcher::Batches& batches);
  void on_source_failed(const Error& error);
  void on_disk_error(const Error& error);
  void reopen(bool is_checked);
  void give_up(const std::string& reason);
  void finish(Outcome outcome);

  Loop& loop_;
  const std::shared_ptr<Store> store_;
  const std::shared_ptr<Io> io_;
  const ReplicationOptions options_;
  const ClusterMetadata& image_;
  const std::shared_ptr<RepairBudget> budget_;
  const Listener listener_;
  RangeFetcher fetcher_;
  std::map<TopicPartition, std::shared_ptr<Job>> jobs_;
  std::deque<std::shared_ptr<Job>> ready_;
  std::shared_ptr<Job> active_;
  bool is_working_ = false;  // a worker uses `active_`
  Lifetime lifetime_;
};

}  // namespace oncelog::tools::broker
