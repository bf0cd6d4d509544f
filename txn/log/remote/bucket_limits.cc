// The serial number is the revision of a manifest's settings, and the copy has the last one that
// the log has seen.
//
// A log that returns from a backup may have an outdated, shorter retention, which would delete the
// bucket's records. So a longer limit in the manifest overrules the log's, unless the log itself
// has shortened it since. That is believed if the log needs no confirmation, its copy has the
// manifest's value, and, without replicas, the copy's serial number is at most one behind. A copy
// without the setting counts only if it is not behind at all.
//
// While the log is overruled, the manifest keeps the longer value and the copy gets the log's, so
// each open finds the difference again.
#include "txn/log/remote/bucket_limits.h"

#include <charconv>
#include <cstddef>
#include <optional>
#include <utility>

#include "txn/log/remote/manifest_file.h"

namespace oncelog {
namespace {

constexpr std::array<std::pair<const char*, std::int64_t LogOptions::*>, 2> kBucketLimits{
    {{"retention.ms", &LogOptions::retention_ms},
     {"retention.bytes", &LogOptions::retention_bytes}}};

bool outlasts_limit(std::int64_t limit, std::int64_t other) {
  return other >= 0 && (limit < 0 || limit > other);
}

/// A malformed value is unlimited.
std::optional<std::int64_t> limit_in_manifest(const RemoteManifest& manifest, const char* name) {
  const auto found = manifest.settings.find(name);
  if (found == manifest.settings.end() || !expects_manifest(manifest)) return std::nullopt;
  std::int64_t limit = -1;
  std::from_chars(found->second.data(), found->second.data() + found->second.size(), limit);
  return limit;
}

}  // namespace

std::string BucketLimits::compare(const RemoteManifest& manifest, const RemoteManifest& copy,
                                  const LogOptions& options, bool is_unconfirmed) {
  are_known_ = true;
  std::string longer;
  for (std::size_t i = 0; i < kept_.size(); ++i) {
    const auto [name, member] = kBucketLimits.at(i);
    const std::int64_t stored = limit_in_manifest(manifest, name).value_or(0);
    const std::optional<std::int64_t> seen = limit_in_manifest(copy, name);
    // A crash can keep the log's own last write from its copy. A replica misses any number.
    const bool is_recent = manifest.serial <= copy.serial + (seen ? 1 : 0) ||
                           (seen && options.effective_visibility() == Visibility::kEmbedder);
    const bool is_own = !is_unconfirmed && seen.value_or(stored) == stored && is_recent;
    const std::int64_t kept = !is_own && outlasts_limit(stored, options.*member) ? stored : 0;
    if (std::exchange(kept_.at(i), kept) == kept || kept == 0) continue;
    longer.append(longer.empty() ? "" : " and ")
        .append(name)
        .append("=")
        .append(std::to_string(kept));
    longer.append(" instead of ").append(std::to_string(options.*member));
  }
  if (longer.empty()) return longer;
  return "the bucket has " + longer +
         ", which stays in force because the log's settings may be outdated; set the bucket's "
         "value, after which you can shorten it";
}

void BucketLimits::settle(const LogOptions& options) {
  for (std::size_t i = 0; i < kept_.size(); ++i) {
    if (!options.remote_storage_enable ||
        !outlasts_limit(kept_.at(i), options.*kBucketLimits.at(i).second))
      kept_.at(i) = 0;
  }
}

LogOptions BucketLimits::extend(LogOptions options) const {
  for (std::size_t i = 0; i < kept_.size(); ++i) {
    std::int64_t& limit = options.*kBucketLimits.at(i).second;
    if (outlasts_limit(kept_.at(i), limit)) limit = kept_.at(i);
  }
  return options;
}

void BucketLimits::record_in(RemoteManifest& copy, const LogOptions& options) const {
  for (std::size_t i = 0; i < kept_.size(); ++i) {
    const auto [name, member] = kBucketLimits.at(i);
    if (kept_.at(i) != 0) copy.settings[name] = std::to_string(options.*member);
  }
}

}  // namespace oncelog
