// Chooses the bucket, and names the setting that is wrong or has no effect.
#include "tools/broker/settings/remote_settings.h"

#include <utility>

#include "oncelog/s3.h"

#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr const char* kBucketUrl = "remote.storage.url";
constexpr const char* kBucketEndpoint = "remote.storage.endpoint";
constexpr const char* kBucketRegion = "remote.storage.region";
constexpr const char* kBucketCredentials = "remote.storage.credentials";
constexpr const char* kBucketCacheBytes = "remote.storage.cache.bytes";

/// The setting that an error of `make_object_store` is about. A wrong variable counts for the URL.
const char* find_malformed_setting(const Error& error) {
  if (error.cause == Error::Cause::kBucketEndpoint) return kBucketEndpoint;
  if (error.cause == Error::Cause::kBucketRegion) return kBucketRegion;
  if (error.cause == Error::Cause::kBucketCredentials) return kBucketCredentials;
  return kBucketUrl;
}

}  // namespace

std::vector<BoundSetting> bind_remote_settings(RemoteOptions& options) {
  constexpr ValueRange kThreads{1, 256};
  constexpr ValueRange kTimerMs{1, std::int64_t{1} << 40};
  return {
      {"remote.log.manager.copier.thread.pool.size", &options.copier_threads, {1}, kThreads},
      {"remote.log.manager.task.interval.ms", &options.interval_ms, {1}, kTimerMs},
      {"remote.log.reader.threads", &options.reader_threads, {1}, kThreads},
      {kBucketCacheBytes, &options.cache_bytes},
      {"remote.storage.upload.wait.max.ms", &options.upload_wait_ms_max, {-1}},
  };
}

std::map<std::string, ConfigType> bucket_setting_types() {
  return {{kRemoteSystemEnable, ConfigType::kBoolean},
          {kBucketUrl, ConfigType::kString},
          {kBucketEndpoint, ConfigType::kString},
          {kBucketRegion, ConfigType::kString},
          {kBucketCredentials, ConfigType::kString}};
}

bool is_meant_for_bucket(const std::string& name,
                         const std::map<std::string, std::string>& settings) {
  return settings.contains(kBucketUrl) && name.starts_with("remote.storage.") &&
         name != "remote.storage.enable";  // a topic's setting
}

Status apply_bucket_settings(RemoteOptions& options, SettingsReader& settings, bool in_cluster) {
  ONCELOG_TRY_ASSIGN(
      const std::string is_enabled,
      of_setting(kRemoteSystemEnable, check_value({kRemoteSystemEnable, ConfigType::kBoolean},
                                                  settings.read(kRemoteSystemEnable, "false"))));
  const ObjectStoreSettings bucket{settings.read(kBucketUrl), settings.read(kBucketEndpoint),
                                   settings.read(kBucketRegion), settings.read(kBucketCredentials)};
  if (bucket.url.empty()) {
    if (is_enabled == "false") return {};
    return setting_error(
        kRemoteSystemEnable,
        text("{}=true needs {}, such as s3://BUCKET/PREFIX; oncelog cannot read the segments that "
             "Kafka's plugins have uploaded, so {}",
             kRemoteSystemEnable, kBucketUrl,
             in_cluster ? "move such topics to other brokers with kafka-reassign-partitions.sh"
                        : "set it to false only if no topic has any"));
  }
  // Checked also while it is unused, because DescribeConfigs must not show a credential in a URL.
  Result<std::shared_ptr<ObjectStore>> store = make_object_store(bucket);
  if (!store.ok())
    return setting_error(find_malformed_setting(store.error()), store.error().message)
        .with_cause_of(store.error());
  if (is_enabled == "true") {
    options.store = *std::move(store);
    for (std::string& warning : object_store_warnings(bucket))
      settings.warn({kBucketUrl, std::move(warning)});
  } else {
    settings.warn(
        {kBucketUrl, text("{} has no effect without {}=true", kBucketUrl, kRemoteSystemEnable)});
  }
  return {};
}

}  // namespace oncelog::tools::broker
