// A finished recording of a writer: its crash points, and the model at each of them.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "storage/sim/random.h"
#include "tools/torture/check/history.h"
#include "tools/torture/disk/power_loss.h"
#include "tools/torture/disk/recorder.h"
#include "tools/torture/txn/txn_history.h"

namespace oncelog::torture::disk {

/// Events with their places in a block log.
template <class HistoryOf, class EventOf>
class Timeline {
 public:
  explicit Timeline(HistoryOf empty) : empty_(std::move(empty)), history_(empty_) {}
  void add(std::size_t at, EventOf event) { events_.emplace_back(at, std::move(event)); }
  const std::vector<std::pair<std::size_t, EventOf>>& events() const { return events_; }
  /// The history of the events before `at`, valid until the next call. Cheap if `at` does not
  /// decrease.
  const HistoryOf& at(std::size_t at) {
    if (folded_ > 0 && events_[folded_ - 1].first >= at) {
      history_ = empty_;
      folded_ = 0;
    }
    for (; folded_ < events_.size() && events_[folded_].first < at; ++folded_)
      history_.record(events_[folded_].second);
    return history_;
  }

 private:
  std::vector<std::pair<std::size_t, EventOf>> events_;
  HistoryOf empty_;
  HistoryOf history_;
  std::size_t folded_ = 0;  // events in history_
};

class Recording {
 public:
  /// `logs`: how many the writer's store had.
  Recording(const LogOutline& outline, std::size_t logs);

  std::size_t size() const { return entries_; }
  std::size_t writes() const { return writes_; }
  std::size_t flushes() const { return flushes_.size(); }
  const std::vector<std::string>& violations() const { return violations_; }
  /// The history of the marks before `at`, as in Timeline::at. One of the two is empty.
  const History& history_at(std::size_t at) { return logs_.at(at); }
  const TxnHistory& txns_at(std::size_t at) { return txns_.at(at); }
  /// Writes the events that were recorded before `at`.
  void write_events(std::size_t at, HistoryWriter& history) const;
  /// Draws a crash point, often next to a flush. With `lie`, its mode is kLie.
  PowerLoss draw_power_loss(sim::Random& random, bool lie) const;

 private:
  void add(std::size_t at, const LogOutline::Entry& entry);

  std::size_t entries_ = 0;
  std::size_t writes_ = 0;
  std::vector<std::size_t> flushes_;
  std::vector<std::string> violations_;
  Timeline<History, Event> logs_;
  Timeline<TxnHistory, TxnEvent> txns_{TxnHistory()};
};

}  // namespace oncelog::torture::disk
