// Opening the logs of internal topics.
#include "txn/store/internal_logs.h"

#include <string>
#include <utility>
#include <vector>

#include "txn/shard/shard_calls.h"

namespace oncelog {
namespace {

constexpr std::int64_t kSegmentBytes = 100 << 20;

Status set_internal_options(LogCore& log) {
  LogOptions options = internal_log_options();
  options.segment_index_bytes = log.options().segment_index_bytes;
  const Status set =
      wait_for_status(log.shard(), [&](Done done) { log.set_options(options, std::move(done)); });
  if (!set.ok()) static_cast<void>(log.close_and_wait());  // why it failed was told when it did
  return {};
}

Status open_all(StoreCore& store, const std::vector<TopicPartition>& names) {
  std::vector<TopicPartition> to_open;
  for (const TopicPartition& name : names) {
    if (const StoreCore::Presence found = store.find(name); found.open != nullptr) {
      ONCELOG_TRY(set_internal_options(*found.open));
    }
    if (store.find(name).open == nullptr) to_open.push_back(name);
  }
  const auto options_of = [](const TopicPartition&) { return internal_log_options(); };
  for (OpenOutcome& outcome : store.open_logs(to_open, options_of)) {
    if (!outcome.log.ok()) return std::move(outcome.log).error();
  }
  return {};
}

}  // namespace

LogOptions internal_log_options() {
  LogOptions options;
  options.segment_bytes = kSegmentBytes;
  options.cleanup_delete = false;
  options.cleanup_compact = true;
  options.compression = Codec::kNone;
  return options;
}

Status open_internal_logs(StoreCore& store, std::string_view topic, std::int32_t partitions,
                          const std::function<Status(const std::shared_ptr<LogCore>&)>& load) {
  std::vector<TopicPartition> present;
  std::vector<TopicPartition> missing;
  for (const LogSummary& log : store.logs()) {
    if (log.name.topic != topic || log.name.partition < partitions) continue;
    return make_error(ErrorCode::kInvalidArgument, std::string(topic) + " has more than " +
                                                       std::to_string(partitions) + " partitions")
        .at(log.directory);
  }
  for (std::int32_t partition = 0; partition < partitions; ++partition) {
    TopicPartition name{std::string(topic), partition};
    (store.find(name).exists ? present : missing).push_back(std::move(name));
  }
  for (const std::vector<TopicPartition>& names : {present, missing}) {
    ONCELOG_TRY(open_all(store, names));
    for (const TopicPartition& name : names) {
      const std::shared_ptr<LogCore> log = store.find(name).open;
      if (log == nullptr) return make_error(ErrorCode::kNotOpen, "the store was closed");
      ONCELOG_TRY(load(log));
    }
  }
  return {};
}

}  // namespace oncelog
