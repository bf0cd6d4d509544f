// Reads whole logs in the background, so that corruption is found while other copies still exist.
// Findings become `damaged` events and `Log::integrity`.
//
// THREADS  the loop's. A running scrub occupies one worker.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>

#include "oncelog/io.h"
#include "oncelog/log.h"

#include "tools/broker/net/lifetime.h"
#include "tools/broker/net/scoped_timer.h"
#include "tools/broker/options/broker_options.h"
#include "tools/broker/topics/topics.h"

namespace oncelog::tools::broker {

/// Takes the bytes that a worker has just read, and sleeps as long as they may take. Returns false
/// if the worker should stop.
using ReadPace = std::function<bool(std::int64_t bytes)>;
ReadPace make_read_pace(const Io& io, std::int64_t bytes_per_second,
                        std::shared_ptr<const std::atomic<bool>> is_stopped);

/// Succeeds if the whole log was read and is intact. Blocks, so call it on a worker.
Status scrub_whole_log(Log& log, const ReadPace& pace);

/// Scrubs one log at a time, at a bounded rate.
class Scrubber {
 public:
  using Done = std::function<void(const Status&)>;

  Scrubber(Loop& loop, std::shared_ptr<Io> io, std::int64_t bytes_per_second);
  Scrubber(const Scrubber&) = delete;
  Scrubber& operator=(const Scrubber&) = delete;
  ~Scrubber() { *is_stopped_ = true; }

  /// `done` gets success if the whole log was read and is intact.
  void add(std::shared_ptr<Log> log, Done done);

 private:
  struct Job {
    std::shared_ptr<Log> log;
    Done done;
  };
  void start();

  Loop& loop_;
  const std::shared_ptr<Io> io_;
  const std::int64_t bytes_per_second_;
  const std::shared_ptr<std::atomic<bool>> is_stopped_ = std::make_shared<std::atomic<bool>>(false);
  std::deque<Job> jobs_;  // the first is running
  Lifetime lifetime_;
};

/// Scrubs all logs of a broker, with a pause after each pass.
class PeriodicScrub {
 public:
  /// `topics` outlives this.
  PeriodicScrub(Loop& loop, const BrokerOptions& options, const Topics& topics);

 private:
  void start_pass();
  void scrub_next();

  Loop& loop_;
  const Topics& topics_;
  const std::int64_t interval_ms_;
  Scrubber scrubber_;
  std::deque<std::weak_ptr<Log>> remaining_;
  ScopedTimer timer_;
};

}  // namespace oncelog::tools::broker
