// Plans a restore, runs it unless it is refused, and reports what it restored and what is lost.
#include "tools/cli/remote/restore.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <optional>
#include <utility>

#include "tools/cli/remote/bucket.h"
#include "tools/cli/remote/restored_directory.h"
#include "tools/common/partition/partition.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"

namespace oncelog::tools::remote {
namespace {

constexpr std::int32_t kRestoredPartitionsMax = 100'000;

constexpr std::array kLostInRestore{
    "records that were not uploaded; their offsets are assigned again",
    "parts of transactions that were only partly uploaded; the uploaded parts keep their outcome",
    "topics without tiered storage, and partitions that have no manifest; if a partition count "
    "above is too low, raise it before producers start",
    "group offsets, transactional ids, users, ACLs and the cluster id",
};

Result<RestoreChoices> parse_choices(const RestoreArguments& arguments) {
  RestoreChoices choices = arguments.choices;
  for (const std::string& given : arguments.partition_counts) {
    const std::size_t equals = given.find('=');
    const char* const end = given.data() + given.size();
    const char* const digits = equals == std::string::npos ? end : given.data() + equals + 1;
    std::int32_t count = 0;
    if (std::from_chars(digits, end, count).ptr != end || count < 1 ||
        count > kRestoredPartitionsMax) {
      return make_error(ErrorCode::kInvalidArgument,
                        text("--partitions takes TOPIC=COUNT with a count in 1..{}, not \"{}\"",
                             kRestoredPartitionsMax, given));
    }
    choices.partition_counts[given.substr(0, equals)] = count;
  }
  return choices;
}

std::string settings_text(const TopicConfig& config) {
  std::string out;
  for (const auto& [name, value] : config)
    out += text("{}{}={}", out.empty() ? "" : ",", name, value);
  return out;
}

void print_restored_topic(const PlannedTopic& topic) {
  print_line("{}: topic id {}, {}", topic.name, format_topic_id(topic.entry.id),
             count_text(topic.entry.partitions, "partition"));
  for (std::int32_t partition = 0; partition < topic.entry.partitions; ++partition) {
    const auto log = topic.logs.find(partition);
    print_line("  {}-{}: {}", topic.name, partition,
               log == topic.logs.end() ? "not in the bucket; empty" : describe(*log->second));
  }
  if (topic.suspended_retention.empty()) return;
  print_line("  retention is now unlimited, and was {}", settings_text(topic.suspended_retention));
}

void print_restore(const RestorePlan& plan, const std::string& data_dir) {
  for (const PlannedTopic& topic : plan.topics)
    print_restored_topic(topic);
  for (const std::string& note : plan.notes)
    print_line("note: {}", note);
  print_line("restored {} to {}", count_text(plan.topics.size(), "topic"), data_dir);
  for (const char* const loss : kLostInRestore)
    print_line("lost: {}", loss);
  print_line("next: start `oncelog serve` on this directory with the same bucket");
  const auto keeps_retention = [](const PlannedTopic& topic) {
    return topic.suspended_retention.empty();
  };
  if (!std::ranges::all_of(plan.topics, keeps_retention))
    print_line("next: set each topic's retention again with kafka-configs.sh");
}

Json restored_topic_json(const PlannedTopic& topic) {
  Json logs = Json::array();
  for (const auto& partition : topic.logs)
    logs.push(describe_as_json(*partition.second));
  const auto object_of = [](const TopicConfig& config) {
    return Json::Object(config.begin(), config.end());
  };
  return Json::object({{"topic", topic.name},
                       {"topicId", format_topic_id(topic.entry.id)},
                       {"partitions", topic.entry.partitions},
                       {"config", object_of(topic.entry.config)},
                       {"suspendedRetention", object_of(topic.suspended_retention)},
                       {"logs", std::move(logs)}});
}

Json restore_json(const RestorePlan& plan, const std::string& data_dir,
                  const std::vector<Error>& errors) {
  Json topics = Json::array();
  for (const PlannedTopic& topic : plan.topics)
    topics.push(restored_topic_json(topic));
  Json messages = Json::array();
  for (const Error& error : errors)
    messages.push(to_string(error));
  return Json::object({{"ok", errors.empty()},
                       {"directory", data_dir},
                       {"topics", std::move(topics)},
                       {"notes", Json::array_of(plan.notes)},
                       {"lost", Json::array_of(kLostInRestore)},
                       {"errors", std::move(messages)}});
}

/// Watches for three intervals, and allows some more time for the requests of a renewal.
Status require_no_heartbeat(ObjectStore& store, Clock& clock) {
  constexpr std::int64_t kPollMs = 500;
  constexpr std::int64_t kRenewalMs = 2000;
  ONCELOG_TRY_ASSIGN(const std::optional<RemoteHeartbeat> first, read_remote_heartbeat(store));
  if (!first) return {};
  const std::int64_t watch_ms = 3 * first->interval_ms + kRenewalMs;
  const Progress progress(
      text("watching the heartbeat of {} for {} s", first->writer, watch_ms / 1000));
  for (std::int64_t waited_ms = 0; waited_ms < watch_ms; waited_ms += kPollMs) {
    clock.sleep_ns(kPollMs * 1'000'000);
    ONCELOG_TRY_ASSIGN(const std::optional<RemoteHeartbeat> now, read_remote_heartbeat(store));
    if (now == first) continue;
    return make_error(ErrorCode::kPolicyViolation, text("{} is using the bucket, and would refuse "
                                                        "appends after a restore; stop it first",
                                                        now.value_or(*first).writer))
        .at(store.location());
  }
  return {};
}

Status apply_restore(const Bucket& bucket, const RestorePlan& plan, const std::string& data_dir,
                     const RestoreArguments& arguments) {
  ONCELOG_TRY_ASSIGN(const auto io, system_io());
  ONCELOG_TRY(check_restore_target(io->files(), data_dir, plan));
  if (arguments.dry_run) return {};
  Status unused = arguments.force ? Status() : require_no_heartbeat(*bucket.store, io->clock());
  if (!unused.ok()) {
    Error error = std::move(unused).error();
    error.message += "; --force skips this check";
    return error;
  }
  Status written = write_restored_directory(io, data_dir, bucket.store, plan);
  if (written.ok()) return written;
  Error error = std::move(written).error();
  error.message += "; the restore is unfinished, so run it again";
  return error;
}

}  // namespace

Result<int> restore_node(const RestoreArguments& arguments) {
  if (arguments.data_dir.empty()) return make_error(ErrorCode::kInvalidArgument, "DIR is empty");
  ONCELOG_TRY_ASSIGN(const RestoreChoices choices, parse_choices(arguments));
  ONCELOG_TRY_ASSIGN(const Bucket bucket, read_bucket(arguments.bucket, arguments.topics));
  ONCELOG_TRY(require_logs(bucket));
  arguments.announce();
  const std::string data_dir = absolute_path(arguments.data_dir);
  RestorePlan plan = plan_restore(bucket.logs, choices);
  if (arguments.dry_run && !arguments.force) {
    const Result<std::optional<RemoteHeartbeat>> heartbeat = read_remote_heartbeat(*bucket.store);
    if (heartbeat.ok() && heartbeat->has_value())
      plan.notes.push_back(text("a real run refuses if {} is still running", (*heartbeat)->writer));
  }
  std::vector<Error> errors = plan.refusals;
  if (errors.empty()) {
    const Status applied = apply_restore(bucket, plan, data_dir, arguments);
    if (!applied.ok()) errors.push_back(applied.error());
  }
  int code = kExitFine;
  for (const Error& error : errors)
    code = std::max(code, fail(error));
  if (arguments.json) {
    arguments.print_json(restore_json(plan, data_dir, errors));
  } else if (errors.empty()) {
    print_restore(plan, data_dir);
  }
  return code;
}

}  // namespace oncelog::tools::remote
