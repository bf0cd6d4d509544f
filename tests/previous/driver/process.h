// The objects that a program has open, and the waits that make its results independent of timing.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <oncelog/consumer.h>
#include <oncelog/producer.h>
#include <oncelog/table.h>

#include "tests/previous/driver/machine.h"
#include "tests/previous/driver/observations.h"
#include "tests/previous/driver/step.h"

namespace oncelog::driver {

/// Thrown by a step whose object is not open. Any subsequence of a program is thus a program.
struct Skipped {};

struct Reader {
  std::unique_ptr<Consumer> consumer;
  std::string group;
  std::map<TopicPartition, Offset> returned_end = {};
  bool is_rewound = false;  ///< since the last Producer::send_offsets
};

struct Writer {
  std::unique_ptr<Producer> producer;
  bool is_transactional = false;
};

struct Process {
  Machine& machine;
  Observations& out;
  Backend backend = {};
  std::map<int, Reader> readers = {};
  std::map<int, Writer> producers = {};
  std::map<int, std::shared_ptr<Table>> tables = {};  ///< by producer

  // These return the object that the step names, or throw Skipped.
  Store& store() const;
  OffsetStore& offsets() const;
  std::shared_ptr<Log> log(Step& step) const;
  Producer& producer(Step& step) const;
  Reader& reader(Step& step);

  /// The open logs, without those of the internal topics.
  std::vector<std::shared_ptr<Log>> logs() const;
  /// The argument `offset`: a number, or `start`, `end` or `returned` with an optional distance, as
  /// in `end-1`. `returned` follows the last record that consumer 0 has returned.
  Offset offset(Step& step, const TopicPartition& partition) const;
  /// An argument that is relative to the current time.
  TimestampMs time(Step& step, const std::string& name, TimestampMs otherwise = kNoTimestamp) const;

  /// Runs the work that is ready.
  void drain() const;
  /// Also flushes the logs that have unsynced batches, whose visibility and survival are open.
  void settle() const;
  /// Also runs the work that is paced or briefly delayed.
  void finish_background_work() const;
  /// Ends the process without closing anything.
  void kill();

  /// Calls `start` with a callback, and waits for its outcome.
  template <class Outcome, class Start>
  Outcome await(const Start& start) const {
    std::optional<Outcome> outcome;
    start(std::function<void(Outcome)>([&outcome](Outcome got) { outcome = std::move(got); }));
    while (!outcome)
      store().poll(1'000'000);
    return std::move(*outcome);
  }
  /// Observes `call()`, or `call(done)` if the step has `callback=true`.
  template <class Call>
  void either_form(Step& step, const Call& call) const {
    out.result(step.flag("callback") ? await<decltype(call())>(call) : call());
  }
};

}  // namespace oncelog::driver
