// The upgrade steps from 0.1.9 to 0.2.0.
#include "tests/previous/driver/upgrade.h"

#include <algorithm>
#include <cstdint>
#include <string>

namespace oncelog::driver {
namespace {

template <class AnyStoreOptions>
constexpr bool kHasCleanupSwitch = requires(AnyStoreOptions options) {
  options.named_cleanup_only;
};
constexpr bool kIsBefore020 = kHasCleanupSwitch<StoreOptions>;
constexpr std::int64_t kWeekMs = 604'800'000;

template <class AnyOptions>
void set_removed_switches(AnyOptions& options) {
  if constexpr (requires { options.named_cleanup_only; }) options.named_cleanup_only = true;
  if constexpr (requires { options.keep_fingerprinted; }) options.keep_fingerprinted = true;
}

void turn_off_intervals(StoreOptions& options) {
  options.retention_interval_ms = 0;
  options.producer_expiry_interval_ms = 0;
  options.compaction_interval_ms = 0;
}

std::int64_t roll_time_ms(std::int64_t segment_ms, std::int64_t retention_ms) {
  constexpr std::int64_t kHourMs = 3'600'000;
  return retention_ms < 0 ? segment_ms : std::min(segment_ms, std::max(retention_ms, kHourMs));
}

}  // namespace

StoreOptions default_store_options() {
  StoreOptions options;
  turn_off_intervals(options);
  return options;
}

RemoteOptions default_remote_options() {
  return {.upload_wait_ms_max = -1};
}

LogOptions default_log_options() {
  return {.retention_ms = -1};
}

ConsumerOptions default_consumer_options() {
  return {.fail_on_data_loss = false};
}

FetchRequest default_fetch_request() {
  return {.range_check = RangeCheck::kNever};
}

void upgrade(StoreOptions& options) {
  set_removed_switches(options);
  if (kIsBefore020 && options.maintenance) turn_off_intervals(options);
}

void upgrade(OffsetStoreOptions& options) {
  set_removed_switches(options);
}

Config upgraded(Config config) {
  const auto retention = config.find("retention.ms");
  if (retention == config.end()) return config;
  const std::int64_t default_ms = LogOptions().segment_ms;
  const std::int64_t roll_ms = roll_time_ms(default_ms, parse_integer(retention->second));
  if (roll_ms < default_ms) config.emplace("segment.ms", std::to_string(roll_ms));
  return config;
}

LogOptions upgraded(LogOptions options, Store& store, const TopicPartition& log) {
  options.segment_ms = roll_time_ms(options.segment_ms, options.retention_ms);
  if (!kIsBefore020 || options.retention_ms != -1) return options;
  // A change to the default does not count as named, and a week is that release's default. It is
  // not in force either.
  const Result<LogOptions> stored = store.stored_options(log);
  if (!stored.ok() || stored->retention_ms != -1) options.retention_ms = kWeekMs;
  return options;
}

LogOptions as_observed(LogOptions options) {
  if (kIsBefore020 && !options.cleanup_delete && options.retention_ms == kWeekMs)
    options.retention_ms = -1;
  return options;
}

void flush_unless_destructor_does(Producer& producer) {
  if (kIsBefore020) static_cast<void>(producer.flush());  // the callbacks observe a failure
}

}  // namespace oncelog::driver
