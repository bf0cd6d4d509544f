// The names of the C API's settings.
#include "txn/c/config.h"

#include <algorithm>
#include <charconv>
#include <initializer_list>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "oncelog/s3.h"

#include "txn/c/arguments.h"
#include "txn/c/error.h"
#include "txn/log/settings/user_data.h"

namespace oncelog::c {
namespace {

/// Moves settings into fields one by one, and keeps an error for the end.
class Settings {
 public:
  explicit Settings(const oncelog_config* config) {
    if (config != nullptr) unused_ = config->values;
  }

  void text(const char* name, std::string& field) {
    if (auto value = take(name)) field = std::move(*value);
  }

  template <class Integer>
  void number(const char* name, Integer& field, std::int64_t min,
              std::int64_t max = sizeof(Integer) < sizeof(std::int64_t) ? INT32_MAX : INT64_MAX) {
    const std::optional<std::string> value = take(name);
    if (!value) return;
    std::int64_t parsed = 0;
    const char* const end = value->data() + value->size();
    const auto result = std::from_chars(value->data(), end, parsed);
    if (result.ec == std::errc{} && result.ptr == end && parsed >= min && parsed <= max) {
      field = static_cast<Integer>(parsed);
    } else {
      reject(name, *value, "an integer in " + std::to_string(min) + ".." + std::to_string(max));
    }
  }

  template <class Field>
  void choice(const char* name, Field& field,
              std::initializer_list<std::pair<const char*, Field>> choices) {
    const std::optional<std::string> value = take(name);
    if (!value) return;
    std::string words;
    for (const auto& [word, meaning] : choices) {
      if (*value == word) {
        field = meaning;
        return;
      }
      words.append(words.empty() ? "one of " : ", ").append(word);
    }
    reject(name, *value, words);
  }

  void flag(const char* name, bool& field) {
    choice(name, field, {{"true", true}, {"false", false}});
  }

  /// Takes all settings whose names start with `prefix`, and removes it from the names.
  void prefixed(std::string_view prefix, std::map<std::string, std::string>& field) {
    for (auto each = unused_.begin(); each != unused_.end();) {
      const bool matches = each->first.starts_with(prefix);
      if (matches) field.emplace(each->first.substr(prefix.size()), each->second);
      each = matches ? unused_.erase(each) : std::next(each);
    }
  }

  Status status() const { return status_; }
  const std::map<std::string, std::string>& unused() const { return unused_; }

  /// Also fails if a setting was not used.
  Status finish(const char* subject) const {
    if (unused_.empty()) return status_;
    return invalid(unused_.begin()->first, std::string("is not a setting of ").append(subject));
  }

 private:
  std::optional<std::string> take(const char* name) {
    const auto found = unused_.find(name);
    if (found == unused_.end()) return std::nullopt;
    std::string value = std::move(found->second);
    unused_.erase(found);
    return value;
  }
  void reject(const char* name, const std::string& value, const std::string& expected) {
    status_ = invalid(name, "is \"" + value + "\", not " + expected);
  }

  std::map<std::string, std::string> unused_;
  Status status_;
};

/// Splits at commas and trims white space, as Kafka does.
Result<std::vector<std::string>> split_list(const char* name, std::string_view list) {
  constexpr std::string_view kSpace = " \t\r\n";
  std::vector<std::string> items;
  for (std::size_t begin = 0; !list.empty() && begin <= list.size();) {
    const std::size_t end = std::min(list.find(',', begin), list.size());
    const std::string_view item = list.substr(begin, end - begin);
    const std::size_t first = item.find_first_not_of(kSpace);
    if (first == std::string_view::npos)
      return invalid(name, std::string("has an empty item: ").append(list));
    items.emplace_back(item.substr(first, item.find_last_not_of(kSpace) + 1 - first));
    begin = end + 1;
  }
  return items;
}

/// `oncelog_config_add_data_dir` ends each path with this, which no C string can contain.
constexpr char kPathEnd = '\0';

Result<std::vector<std::string>> split_log_dirs(std::string_view list) {
  if (list.empty()) return invalid("log.dirs", "is not set");
  if (!list.ends_with(kPathEnd)) return split_list("log.dirs", list);
  std::vector<std::string> paths;
  for (; !list.empty(); list.remove_prefix(paths.back().size() + 1))
    paths.emplace_back(list.substr(0, list.find(kPathEnd)));
  return paths;
}

Result<std::vector<TopicPartition>> parse_partitions(const char* name, std::string_view list) {
  ONCELOG_TRY_ASSIGN(const auto items, split_list(name, list));
  std::vector<TopicPartition> partitions;
  for (const std::string& item : items) {
    std::optional<TopicPartition> partition = parse_partition_name(item);
    if (!partition) return invalid(name, "has \"" + item + "\", not <topic>-<partition>");
    partitions.push_back(std::move(*partition));
  }
  return partitions;
}

/// `Options` is LogOptions or OpenLogOptions. The unused settings are those for `apply_config`.
template <class Options>
Status read_unstored_options(Settings& settings, Options& options) {
  settings.choice("durability", options.durability,
                  {{"durable", Durability::kDurable}, {"written", Durability::kWritten}});
  settings.choice("visibility", options.visibility,
                  {{"durable", Visibility::kDurable},
                   {"written", Visibility::kWritten},
                   {"embedder", Visibility::kEmbedder}});
  settings.choice(
      "on.damage", options.on_damage,
      {{"fail", OnDamage::kFail}, {"read-only", OnDamage::kReadOnly}, {"cut", OnDamage::kCut}});
  settings.choice("on.holed.tail", options.on_holed_tail,
                  {{"cut", OnHoledTail::kCut}, {"fail", OnHoledTail::kFail}});
  settings.flag("transaction.partition.verification.enable", options.txn_verification);
  settings.flag("sole.writer", options.sole_writer);
  settings.flag("duplicate.search", options.duplicate_search);
  ONCELOG_TRY(settings.status());
  // `apply_config` would ignore these, although they do take effect in the right place.
  for (const char* const name :
       {"log.retention.check.interval.ms", "producer.id.expiration.check.interval.ms",
        "transaction.max.timeout.ms"}) {
    if (settings.unused().contains(name)) return invalid(name, "is not a setting of a log");
  }
  return {};
}

/// Returns the settings of the bucket.
ObjectStoreSettings read_remote_options(Settings& settings, RemoteOptions& options) {
  settings.number("remote.storage.cache.bytes", options.cache_bytes, 0);
  settings.number("remote.storage.block.bytes", options.block_bytes, 1, 1 << 26);
  settings.number("remote.storage.upload.wait.max.ms", options.upload_wait_ms_max, -1);
  settings.number("remote.log.manager.task.interval.ms", options.interval_ms, 0);
  settings.number("remote.log.manager.copier.thread.pool.size", options.copier_threads, 1, 256);
  settings.number("remote.log.reader.threads", options.reader_threads, 1, 256);
  ObjectStoreSettings bucket;
  settings.text("remote.storage.url", bucket.url);
  settings.text("remote.storage.endpoint", bucket.endpoint);
  settings.text("remote.storage.region", bucket.region);
  settings.text("remote.storage.credentials", bucket.credentials);
  return bucket;
}

Status open_bucket(const ObjectStoreSettings& bucket, RemoteOptions& options) {
  if (!bucket.url.empty()) {
    ONCELOG_TRY_ASSIGN(options.store, make_object_store(bucket));
  } else if (!bucket.credentials.empty()) {
    return invalid("remote.storage.credentials", "needs remote.storage.url");
  } else if (!bucket.endpoint.empty() || !bucket.region.empty()) {
    return invalid(bucket.region.empty() ? "remote.storage.endpoint" : "remote.storage.region",
                   "needs remote.storage.url");
  }
  return {};
}

}  // namespace

Result<StoreOptions> store_options(const oncelog_config* config, StoreOptions options) {
  std::string directories;
  Settings settings(config);
  settings.text("log.dirs", directories);
  settings.text("cluster.id", options.cluster_id);
  settings.number("node.id", options.node_id, 0);
  settings.number("log.retention.check.interval.ms", options.retention_interval_ms, 0);
  settings.number("producer.id.expiration.check.interval.ms", options.producer_expiry_interval_ms,
                  0);
  settings.number("log.cleaner.backoff.ms", options.compaction_interval_ms, 0);
  settings.choice("driver", options.driver,
                  {{"thread", Driver::kOwnThread}, {"caller", Driver::kCaller}});
  settings.choice(
      "commit", options.commit,
      {{"per-log", CommitStrategy::kPerLog}, {"shared-journal", CommitStrategy::kSharedJournal}});
  settings.flag("background", options.background);
  settings.flag("maintenance", options.maintenance);
  settings.number("shards.per.directory", options.shards_per_directory, 1, 64);
  settings.number("open.files.max", options.open_files_max, 0);
  settings.number("recovery.threads", options.recovery_threads, 1);
  settings.number("broker.epoch", options.broker_epoch, -1);
  settings.number("journal.bytes.max", options.journal_bytes_max, 0);
  settings.number("journal.memory.bytes", options.journal_memory_bytes, 0);
  settings.number("queue.memory.bytes", options.queue_memory_bytes, 4096);
  settings.number("index.memory.bytes", options.index_memory_bytes, 0);
  settings.number("close.maintenance.ms", options.close_maintenance_ms, 0);
  settings.number("reserve.bytes", options.reserve_bytes, 0);
  settings.flag("must.exist", options.must_exist);
  settings.flag("verify.identity", options.verify_identity);
  settings.flag("set.aside.corrupt.journal", options.sets_aside_corrupt_journal);
  const ObjectStoreSettings bucket = read_remote_options(settings, options.remote);
  ONCELOG_TRY(settings.finish("a store"));
  ONCELOG_TRY(open_bucket(bucket, options.remote));
  if (options.data_dirs.empty()) {
    ONCELOG_TRY_ASSIGN(options.data_dirs, split_log_dirs(directories));
  } else if (!directories.empty()) {
    return invalid("log.dirs", "cannot be set together with a path");
  }
  return options;
}

Result<ReadOnlyOptions> read_only_options(const oncelog_config* config) {
  ReadOnlyOptions options;
  std::string directories;
  Settings settings(config);
  settings.text("log.dirs", directories);
  settings.flag("checkpointed.high.watermark", options.checkpointed_high_watermark);
  ONCELOG_TRY(settings.finish("a read-only store"));
  ONCELOG_TRY_ASSIGN(options.data_dirs, split_log_dirs(directories));
  return options;
}

Result<LogOptions> log_options(const oncelog_config* config, LogOptions options) {
  Settings settings(config);
  ONCELOG_TRY(read_unstored_options(settings, options));
  ONCELOG_TRY(apply_config(options, settings.unused()));
  return options;
}

Status configure_new_log(const oncelog_config* config, NewLog& log) {
  std::string directories;
  Settings settings(config);
  settings.text("log.dirs", directories);
  if (!directories.empty()) {
    ONCELOG_TRY_ASSIGN(log.data_dirs, split_log_dirs(directories));
  }
  ONCELOG_TRY(read_unstored_options(settings, log.options));
  return apply_config(log.options, settings.unused());
}

Status visit_settings(const Result<LogOptions>& options, oncelog_setting_visitor visit,
                      void* context) {
  if (!options.ok()) return options.error();
  for (const auto& [name, value] : stored_config(*options)) {
    // A C string would shorten the user's data at its first NUL.
    if (name != kUserDataSetting) visit(context, name.c_str(), value.c_str());
  }
  return {};
}

Result<OpenRequest> open_request(const oncelog_config* config) {
  OpenRequest request;
  Settings settings(config);
  settings.flag("must.exist", request.must_exist);
  settings.flag("use.stored.settings", request.uses_stored);
  ONCELOG_TRY(settings.status());
  const oncelog_config of_log{settings.unused()};
  ONCELOG_TRY_ASSIGN(request.replacement, log_options(&of_log, {}));
  ONCELOG_TRY(read_unstored_options(settings, request.changes));
  request.changes.config = settings.unused();
  return request;
}

Result<CoordinatorOptions> coordinator_options(const oncelog_config* config) {
  CoordinatorOptions options;
  std::string absent;
  Settings settings(config);
  settings.number("transaction.state.log.num.partitions", options.partitions, 1);
  settings.number("offsets.topic.num.partitions", options.offsets_partitions, 1);
  settings.number("transaction.max.timeout.ms", options.timeout_max_ms, 1);
  settings.number("transactional.id.expiration.ms", options.id_expiration_ms, 1);
  settings.flag("resume.after.timeout", options.resume_after_timeout);
  settings.text("absent.partitions", absent);
  settings.prefixed("topic.", options.log_config);
  ONCELOG_TRY(settings.finish("a coordinator"));
  ONCELOG_TRY_ASSIGN(options.absent_partitions, parse_partitions("absent.partitions", absent));
  return options;
}

Result<OffsetStoreOptions> offset_store_options(const oncelog_config* config) {
  constexpr std::int64_t kMsPerMinute = 60'000;
  OffsetStoreOptions options;
  std::int64_t retention_minutes = options.retention_ms / kMsPerMinute;
  Settings settings(config);
  settings.number("offsets.topic.num.partitions", options.partitions, 1);
  settings.number("offset.metadata.max.bytes", options.metadata_bytes_max, 0, INT16_MAX);
  settings.number("offsets.retention.minutes", retention_minutes, 1, INT32_MAX);
  settings.prefixed("topic.", options.log_config);
  ONCELOG_TRY(settings.finish("an offset store"));
  options.retention_ms = retention_minutes * kMsPerMinute;
  return options;
}

Result<ProducerOptions> producer_options(const oncelog_config* config) {
  ProducerOptions options;
  Settings settings(config);
  settings.text("transactional.id", options.transactional_id);
  settings.number("transaction.timeout.ms", options.transaction_timeout_ms, 1);
  settings.number("batch.size", options.batch_bytes, 0, 1 << 28);
  settings.number("linger.ms", options.linger_ms, 0, INT32_MAX);
  settings.number("retry.backoff.ms", options.retry_ms, 1, INT32_MAX);
  settings.number("delivery.timeout.ms", options.delivery_timeout_ms, 0, INT32_MAX);
  settings.choice("compression.type", options.codec,
                  {{"none", Codec::kNone},
                   {"gzip", Codec::kGzip},
                   {"snappy", Codec::kSnappy},
                   {"lz4", Codec::kLz4},
                   {"zstd", Codec::kZstd}});
  settings.flag("defer.sync", options.defer_sync);
  settings.flag("transaction.two.phase.commit.enable", options.two_phase);
  settings.flag("keep.prepared", options.keep_prepared);
  ONCELOG_TRY(settings.finish("a producer"));
  return options;
}

template <class Options>
static Result<Options> read_consumer_options(const oncelog_config* config) {
  Options options;
  Settings settings(config);
  settings.text("group.id", options.group);
  settings.choice("isolation.level", options.isolation,
                  {{"read_committed", Isolation::kReadCommitted},
                   {"read_uncommitted", Isolation::kReadUncommitted},
                   {"log_end", Isolation::kLogEnd},
                   {"acknowledged", Isolation::kAcknowledged}});
  settings.choice("auto.offset.reset", options.reset,
                  {{"earliest", OffsetReset::kEarliest}, {"latest", OffsetReset::kLatest}});
  settings.number("max.partition.fetch.bytes", options.bytes_max, 0, INT32_MAX);
  settings.number("fetch.max.bytes", options.memory_bytes_max, 1);
  settings.number("max.poll.records", options.records_max, 1);
  settings.flag("fail.on.data.loss", options.fail_on_data_loss);
  ONCELOG_TRY(settings.finish("a consumer"));
  return options;
}

Result<ConsumerOptions> consumer_options(const oncelog_config* config) {
  return read_consumer_options<ConsumerOptions>(config);
}

Result<SubscribeOptions> subscribe_options(const oncelog_config* config) {
  return read_consumer_options<SubscribeOptions>(config);
}

Result<RepairRequest> repair_request(const oncelog_config* config) {
  RepairRequest request;
  std::string topic_id;
  Settings settings(config);
  settings.flag("dry.run", request.dry_run);
  settings.flag("truncate", request.options.truncate);
  settings.text("topic.id", topic_id);
  ONCELOG_TRY(settings.finish("a repair"));
  if (!topic_id.empty()) request.options.topic_id = topic_id;
  return request;
}

Result<VerifyOptions> verify_options(const oncelog_config* config) {
  VerifyOptions options;
  Settings settings(config);
  settings.flag("deep", options.deep);
  settings.number("index.interval.bytes", options.index_interval_bytes, 0, INT32_MAX);
  settings.number("segment.index.bytes", options.segment_index_bytes, 4, INT32_MAX);
  settings.number("findings.max", options.findings_max, 0);
  ONCELOG_TRY(settings.finish("verification"));
  return options;
}

extern "C" {

oncelog_error* oncelog_config_new(oncelog_config** config) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(config);
    *config = new oncelog_config;
    return {};
  });
}

oncelog_error* oncelog_config_set(oncelog_config* config, const char* name, const char* value) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(config);
    ONCELOG_REQUIRE(name);
    ONCELOG_REQUIRE(value);
    config->values.insert_or_assign(name, value);
    return {};
  });
}

oncelog_error* oncelog_config_add_data_dir(oncelog_config* config, const char* path) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(config);
    ONCELOG_REQUIRE(path);
    if (*path == kPathEnd) return invalid("path", "is empty");
    std::string& list = config->values["log.dirs"];
    if (!list.empty() && !list.ends_with(kPathEnd))
      return invalid("log.dirs", "cannot be set together with a list of paths");
    list += std::string(path) + kPathEnd;
    return {};
  });
}

oncelog_error* oncelog_config_set_user_data(oncelog_config* config, const void* data, size_t size) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(config);
    ONCELOG_TRY_ASSIGN(std::string value, import_string("data", {data, size}));
    config->values.insert_or_assign(kUserDataSetting, std::move(value));
    return {};
  });
}

void oncelog_config_free(oncelog_config* config) {
  delete config;
}

}  // extern "C"
}  // namespace oncelog::c
