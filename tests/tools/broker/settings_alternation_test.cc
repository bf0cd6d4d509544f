// The library, `serve` and the operator commands use one topic for weeks, and change its retention
// and the broker's default, with full and missing disks. The model knows only the requests and
// their responses. `--gtest_random_seed=N` selects other seeds.
#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/broker/alternating_store.h"
#include "tools/broker/topics/data_directories.h"
#include "tools/common/partition/log_settings.h"
#include "tools/common/partition/partition_writer.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker::settings_alternation {
namespace {

constexpr std::int64_t kHourMs = 3'600'000;
constexpr std::int64_t kDayMs = 24 * kHourMs;
// A wish is a value of retention.ms, or one of these.
constexpr std::int64_t kBrokersDefault = -2;
constexpr std::int64_t kLibrarysDefault = -3;

class RetentionModel {
 public:
  std::int64_t brokers_default = 7 * kDayMs;
  bool is_served = false;

  /// On a full disk, only the acknowledgement of a longer retention rules out the earlier wishes.
  void asked(std::int64_t wish, bool is_acknowledged, bool is_full) {
    const bool is_longer =
        std::ranges::all_of(wishes_, [&](std::int64_t one) { return limit(one) < limit(wish); });
    if (is_acknowledged && (!is_full || is_longer)) wishes_.clear();
    wishes_.insert(wish);
    is_settled_ = is_acknowledged && !is_full;
  }
  /// A list that has not changed leaves a longer retention in force. The first one may.
  void listed(std::int64_t wish) {
    const std::optional<std::int64_t> last = std::exchange(last_listed_, wish);
    if (last && last != wish) return asked(wish, true, false);
    for (const std::int64_t one : std::exchange(wishes_, {})) {
      const bool is_certain = last && one >= -1;
      if (!is_certain || limit(one) > limit(wish)) wishes_.insert(one);
      if (!is_certain || limit(one) <= limit(wish)) wishes_.insert(wish);
      if (!is_certain) unsettle();
    }
  }
  /// A change has not reached all copies, so the topic may keep more until the next one does.
  void unsettle() { is_settled_ = false; }
  bool has_named_retention() const { return *wishes_.begin() >= -1; }

  std::int64_t must_keep_ms() const {
    std::int64_t shortest = kUnlimited;
    for (const std::int64_t wish : wishes_)
      shortest = std::min(shortest, limit(wish));
    return shortest;
  }
  std::int64_t may_keep_ms() const { return is_settled_ ? must_keep_ms() : kUnlimited; }

 private:
  std::int64_t limit(std::int64_t wish) const {
    // The library has no default retention, and applies only one that was named.
    if (wish == kBrokersDefault && is_served) wish = brokers_default;
    return wish < 0 ? kUnlimited : wish;
  }

  std::set<std::int64_t> wishes_{kLibrarysDefault};  // those that may be in force
  bool is_settled_ = true;
  std::optional<std::int64_t> last_listed_;
};

class Alternation {
 public:
  explicit Alternation(std::uint32_t seed) : random_(seed), trace_(text("seed {}:", seed)) {}

  /// Returns the number of records that have expired.
  std::int64_t run() {
    if (one_in(2)) {
      trace_ += " created by serve";
      EXPECT_OK(store_.serve(model_.brokers_default));
      store_.create_topic({}, partitions_);
      model_.asked(kBrokersDefault, true, false);
      store_.stop_serving();
    } else {
      run_program();
    }
    for (int i = 0; i < 16 && !::testing::Test::HasFailure(); ++i) {
      store_.sim().io().clock().sleep_ns((one_in(2) ? 1 : 3) * kDayMs * 1'000'000);
      if (one_in(8)) {
        run_commands();
      } else {
        one_in(3) ? run_program() : run_broker();
      }
    }
    return expired_;
  }

 private:
  bool one_in(std::uint32_t count) { return random_() % count == 0; }
  std::int64_t draw_retention() {
    constexpr std::array<std::int64_t, 5> kValues{-1, kDayMs / 2, 2 * kDayMs, 7 * kDayMs,
                                                  12 * kDayMs};
    return kValues.at(random_() % kValues.size());
  }
  void asked(std::int64_t wish, bool is_acknowledged, bool is_full) {
    trace_ += text(", retention {}{}{}", wish, is_full ? " on a full disk" : "",
                   is_acknowledged ? "" : " refused");
    EXPECT_TRUE(is_acknowledged || is_full) << trace_;
    model_.asked(wish, is_acknowledged, is_full);
  }

  void check(Log& log) {
    ASSERT_OK(log.apply_retention());
    std::map<Offset, TimestampMs>& records = records_[log.name().partition];
    const Offset start = log.offsets().log_start;
    for (const auto& [offset, time_ms] : records) {
      const std::int64_t age_ms = store_.sim().now_ms() - time_ms;
      if (offset < start) {
        ASSERT_GT(age_ms + kHourMs, model_.must_keep_ms()) << "expired early; " << trace_;
        ++expired_;
      } else {
        ASSERT_LT(age_ms - kHourMs, model_.may_keep_ms()) << "did not expire; " << trace_;
      }
    }
    records.erase(records.begin(), records.lower_bound(start));
  }
  void append(Log& log) {
    const TimestampMs now_ms = store_.sim().now_ms();
    records_[log.name().partition][log.offsets().log_end] = now_ms;
    RecordBatchBuilder batch;
    batch.add({.timestamp_ms = now_ms, .value = "v"});
    ASSERT_OK(log.append(std::move(batch).finish()));
    ASSERT_OK(log.roll());
  }
  void for_online_logs(Store& store, void (Alternation::*step)(Log&)) {
    for (std::int32_t i = 0; i < partitions_ && !::testing::Test::HasFailure(); ++i) {
      const Result<std::shared_ptr<Log>> log = store.find_log({"t", i});
      EXPECT_TRUE(log.ok() || lacks_disk_) << trace_;
      if (log.ok()) (this->*step)(**log);
    }
  }

  void run_program() {
    trace_ += "\nprogram";
    model_.is_served = lacks_disk_ = false;
    if (partitions_ < 6 && one_in(6)) trace_ += text(", {} partitions", ++partitions_);
    oncelog::TopicOptions topic{"t", partitions_};
    if (one_in(3)) {
      const std::int64_t wish = draw_retention();
      topic.config["retention.ms"] = std::to_string(wish);
      trace_ += text(", lists retention {}", wish);
      model_.listed(wish);
    }
    if (has_outdated_log_) model_.unsettle();
    const Result<Backend> backend = store_.open_backend({topic});
    ASSERT_OK(backend);
    for_online_logs(*backend->store, &Alternation::check);
    for_online_logs(*backend->store, &Alternation::append);
    if (one_in(4)) configure_logs(*backend->store);
    ASSERT_OK(backend->close());
  }
  void configure_logs(Store& store) {
    const bool is_full = one_in(2);
    if (is_full) store_.fill("/a/*tmp*settings");
    const std::int64_t wish = draw_retention();
    bool is_acknowledged = true;
    for (std::int32_t i = 0; i < partitions_; ++i) {
      const auto log = store.find_log({"t", i}).value();
      if (!log->configure({{"retention.ms", std::to_string(wish)}}).ok()) is_acknowledged = false;
    }
    store_.faults().clear();
    asked(wish, is_acknowledged, is_full);
    if (has_outdated_log_) model_.unsettle();
    for_online_logs(store, &Alternation::check);
  }

  /// Runs the steps of `oncelog recover`, or of `oncelog produce --config`, on each partition.
  void run_commands() {
    trace_ += "\ncommands";
    SettingChanges changes;
    if (one_in(2)) {
      const std::int64_t wish = draw_retention();
      changes["retention.ms"] = std::to_string(wish);
      asked(wish, true, false);
      if (has_outdated_log_) model_.unsettle();
    }
    const std::shared_ptr<Io> io = store_.process();
    const std::shared_ptr<Store> store = open_store({"/a", "/b"}, io, false).value();
    for (const LogSummary& one : store->logs()) {
      if (one.name.topic != "t") continue;
      const auto log =
          open_for_maintenance(*store, io->files(), {data_dir_of(one.directory), one.name},
                               settings_of(*store, one.name));
      ASSERT_OK(log);
      ASSERT_OK(store_setting_changes(*io, **log, changes));
    }
    ASSERT_OK(store->close());
  }

  void run_broker() {
    model_.is_served = true;
    // The first start must see a partition of the topic, and so all disks.
    lacks_disk_ = std::exchange(was_served_, true) && one_in(3);
    const bool has_new_default = one_in(3);
    if (has_new_default) model_.brokers_default = draw_retention();
    trace_ +=
        text("\nserve, default {}{}", model_.brokers_default, lacks_disk_ ? ", without /b" : "");
    ASSERT_OK(store_.serve(model_.brokers_default, !lacks_disk_));
    has_outdated_log_ = lacks_disk_;
    for_online_logs(store_.sim().broker().store(), &Alternation::check);
    for_online_logs(store_.sim().broker().store(), &Alternation::append);
    if (one_in(2)) alter_topic();
    one_in(3) ? store_.sim().end_process() : store_.stop_serving();
  }
  void alter_topic() {
    const bool is_full = one_in(2);
    if (is_full) store_.fill("/a/*tmp*topics");
    if (is_full && one_in(3)) store_.fill("/a/*tmp*settings");  // the reserve is used up too
    const bool deletes = model_.has_named_retention() && one_in(3);
    const std::int64_t wish = deletes ? kBrokersDefault : draw_retention();
    asked(
        wish,
        store_.alter("retention.ms", deletes ? std::nullopt : std::optional(std::to_string(wish))),
        is_full);
    store_.faults().clear();
    for_online_logs(store_.sim().broker().store(), &Alternation::check);
    has_outdated_log_ = has_outdated_log_ || is_full;
    if (lacks_disk_) model_.unsettle();
  }

  std::mt19937 random_;
  std::string trace_;
  AlternatingStore store_;
  RetentionModel model_;
  std::map<std::int32_t, std::map<Offset, TimestampMs>> records_;  // by partition
  std::int32_t partitions_ = 4;
  std::int64_t expired_ = 0;
  bool was_served_ = false;
  bool lacks_disk_ = false;
  bool has_outdated_log_ = false;  // the last broker could not write to all disks
};

class SettingsAlternation : public ::testing::TestWithParam<std::uint32_t> {};

TEST_P(SettingsAlternation, RecordsExpireExactlyAsAskedFor) {
  const auto first = static_cast<std::uint32_t>(GTEST_FLAG_GET(random_seed));
  RecordProperty("expired", std::to_string(Alternation(first + GetParam()).run()));
}

INSTANTIATE_TEST_SUITE_P(Seeds, SettingsAlternation, ::testing::Range(0U, 30U));

}  // namespace
}  // namespace oncelog::tools::broker::settings_alternation
