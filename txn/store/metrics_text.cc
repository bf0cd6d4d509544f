// One group of lines per metric, as the format requires: name, help, type, samples.
#include "txn/store/metrics_text.h"

#include <algorithm>
#include <charconv>
#include <concepts>
#include <cstddef>
#include <string_view>
#include <utility>

#include "storage/base/message_text.h"
#include "txn/records/offset_records.h"
#include "txn/records/txn_log_records.h"

namespace oncelog {
namespace {

constexpr std::array<std::string_view, kStoreEventKinds> kEventNames{
    "recovered",        "rolled",           "cut",
    "damaged",          "disk_full",        "failed",
    "space_returned",   "directory_failed", "moved",
    "segments_deleted", "journal_failed",   "compacted",
    "warning",          "uploaded",         "remote_failed",
    "remote_diverged"};
/// Histogram bounds: powers of two of nanoseconds, from about 1 us to 17 s.
constexpr int kFirstBound = 10;
constexpr int kLastBound = 34;
/// The partition of a sum over a topic.
constexpr std::int32_t kAllPartitions = -1;

/// name="value", with newlines, quotes and backslashes escaped. Prometheus rejects a page that is
/// not UTF-8, so such a byte of a path is written as \xff.
std::string label(std::string_view name, std::string_view value) {
  std::string out(name);
  out += "=\"";
  while (!value.empty()) {
    const std::size_t length = utf8_sequence_length(value);
    const char first = value.front();
    if (length == 0 || first == '"' || first == '\\') out += '\\';
    if (length == 0) {
      out += escape_controls(value.substr(0, 1));
    } else {
      out += first == '\n' ? std::string_view("\\n") : value.substr(0, length);
    }
    value.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return out + '"';
}

std::string seconds(double value) {
  std::array<char, 32> text{};
  // Unlike printf, to_chars ignores the locale.
  const std::to_chars_result end =
      std::to_chars(text.begin(), text.end(), value, std::chars_format::general, 9);
  return {text.data(), end.ptr};
}

class Page {
 public:
  void metric(std::string_view name, std::string_view type, std::string_view help) {
    name_ = "oncelog_" + std::string(name);
    text_ += "# HELP " + name_ + ' ' + std::string(help) + '\n';
    text_ += "# TYPE " + name_ + ' ' + std::string(type) + '\n';
  }
  void sample(std::string_view labels, std::string_view value, std::string_view suffix = {}) {
    text_ += name_;
    text_ += suffix;
    if (!labels.empty()) text_.append("{").append(labels).append("}");
    text_.append(" ").append(value).append("\n");
  }
  template <std::integral Number>
  void sample(std::string_view labels, Number value) {
    sample(labels, std::to_string(value));
  }
  std::string take() { return std::move(text_); }

 private:
  std::string name_;
  std::string text_;
};

void add_histogram(Page& page, std::string_view step, const LatencyHistogram& histogram) {
  const std::string labels = label("step", step);
  std::uint64_t below = 0;
  std::size_t bucket = 0;
  for (int power = kFirstBound; power <= kLastBound; ++power) {
    const std::int64_t bound_ns = std::int64_t{1} << power;
    for (;
         bucket < LatencyHistogram::kBuckets && LatencyHistogram::bucket_end_ns(bucket) <= bound_ns;
         ++bucket) {
      below += histogram.counts[bucket];
    }
    page.sample(labels + ',' + label("le", seconds(static_cast<double>(bound_ns) / 1e9)),
                std::to_string(below), "_bucket");
  }
  const std::string count = std::to_string(histogram.count());
  page.sample(labels + ',' + label("le", "+Inf"), count, "_bucket");
  page.sample(labels, seconds(static_cast<double>(histogram.sum_ns) / 1e9), "_sum");
  page.sample(labels, count, "_count");
}

void add_io_paths(Page& page, std::string_view operation, const IoPathCounts& counts) {
  const std::string prefix = label("operation", operation) + ',';
  page.sample(prefix + label("path", "ring"), counts.ring);
  page.sample(prefix + label("path", "worker"), counts.worker);
  page.sample(prefix + label("path", "blocking"), counts.blocking);
}

void add_background(Page& page, const StoreMetrics& counters) {
  const auto add_samples = [&](const auto& value_of) {
    for (std::size_t i = 0; i < counters.background.size(); ++i) {
      const std::string_view name = to_string(static_cast<IoClass>(i));
      if (!name.empty()) page.sample(label("class", name), value_of(counters.background.at(i)));
    }
  };
  page.metric("background_bytes_total", "counter", "Bytes of scheduled background I/O, by class.");
  add_samples([](const IoClassCounts& counts) { return counts.bytes; });
  page.metric("background_requests_total", "counter", "Scheduled background requests, by class.");
  add_samples([](const IoClassCounts& counts) { return counts.requests; });
  page.metric("background_wait_seconds_total", "counter",
              "Time that background requests waited for the I/O scheduler, by class.");
  add_samples([](const IoClassCounts& counts) {
    return seconds(static_cast<double>(counts.wait_ns) / 1e9);
  });
}

void add_remote(Page& page, const RemoteCounts& remote) {
  page.metric("remote_requests_total", "counter", "Requests to the bucket, by operation.");
  page.sample(label("operation", "get"), remote.gets);
  page.sample(label("operation", "put"), remote.puts);
  page.sample(label("operation", "list"), remote.lists);
  page.sample(label("operation", "remove"), remote.removes);
  page.metric("remote_errors_total", "counter", "Requests that failed or returned wrong bytes.");
  page.sample({}, remote.errors);
  page.metric("remote_bytes_total", "counter", "Bytes of objects, by direction.");
  page.sample(label("direction", "download"), remote.downloaded_bytes);
  page.sample(label("direction", "upload"), remote.uploaded_bytes);
  page.metric("remote_cache_hits_total", "counter", "Reads of a remote block that was in memory.");
  page.sample({}, remote.cache_hits);
  page.metric("remote_cache_misses_total", "counter", "Downloads that a reader waited for.");
  page.sample({}, remote.cache_misses);
  page.metric("remote_cache_bytes", "gauge", "Memory of the downloaded blocks.");
  page.sample({}, remote.cache_bytes);
}

void add_counters(Page& page, const MetricsPage& metrics) {
  const StoreMetrics& counters = metrics.counters;
  page.metric("appends_total", "counter", "Appends that were accepted.");
  page.sample({}, counters.appends);
  page.metric("appended_bytes_total", "counter", "Bytes of accepted appends, as stored.");
  page.sample({}, counters.appended_bytes);
  page.metric("io_operations_total", "counter", "Segment and journal writes and syncs, by path.");
  add_io_paths(page, "write", counters.writes);
  add_io_paths(page, "sync", counters.syncs);
  add_background(page, counters);
  add_remote(page, counters.remote);
  page.metric("events_total", "counter", "Store events, by kind.");
  for (std::size_t i = 0; i < kEventNames.size(); ++i)
    page.sample(label("event", kEventNames[i]), metrics.events[i]);
  page.metric("append_step_seconds", "histogram",
              "Latency of each append stage; validate, queue and wake_up are sampled 1 in 16.");
  add_histogram(page, "validate", counters.validate);
  add_histogram(page, "queue", counters.queue);
  add_histogram(page, "write", counters.write);
  add_histogram(page, "index", counters.index);
  add_histogram(page, "sync", counters.sync);
  add_histogram(page, "wake_up", counters.wake_up);
}

bool has_damage(const LogGauges& log) {
  return log.is_damaged || log.corrupt_reads > 0 || log.lost_offsets > 0;
}

struct LogGauge {
  std::string_view name;
  std::string_view help;
  std::int64_t (*value)(const LogGauges& log);
  bool is_offset = false;  // has no meaning for a sum
};

constexpr std::array<LogGauge, 14> kLogGauges{{
    {"log_start_offset", "First offset that is served.",
     [](const LogGauges& log) { return log.log_start; }, true},
    {"log_end_offset", "Offset that the next record gets.",
     [](const LogGauges& log) { return log.log_end; }, true},
    {"log_high_watermark", "Offset up to which consumers can fetch.",
     [](const LogGauges& log) { return log.high_watermark; }, true},
    {"log_last_stable_offset_lag", "High watermark minus last stable offset.",
     [](const LogGauges& log) { return log.high_watermark - log.last_stable; }},
    {"log_undurable_offsets", "Offsets written and not yet synced.",
     [](const LogGauges& log) { return log.log_end - log.durable_end; }},
    {"log_segments", "Number of segments.", [](const LogGauges& log) { return log.segments; }},
    {"log_bytes", "Size of all segments.", [](const LogGauges& log) { return log.bytes; }},
    {"log_producers", "Producer ids with state.",
     [](const LogGauges& log) { return log.producers; }},
    {"log_producers_evicted", "Producer ids evicted before expiry because of producers_max.",
     [](const LogGauges& log) { return static_cast<std::int64_t>(log.producers_evicted); }},
    {"log_open_transactions", "Transactions that are not yet committed or aborted.",
     [](const LogGauges& log) { return log.open_txns; }},
    {"log_compaction_debt_bytes", "Bytes of segments that the next compaction pass would clean.",
     [](const LogGauges& log) { return log.compaction_debt_bytes; }},
    {"log_damaged", "1 for a log with known corruption or an unacknowledged loss.",
     [](const LogGauges& log) { return std::int64_t{has_damage(log)}; }},
    {"log_lost_offsets", "Offsets of committed records that were lost; 0 once acknowledged.",
     [](const LogGauges& log) { return log.lost_offsets; }},
    {"log_failed", "1 for a log that rejects writes until it is reopened.",
     [](const LogGauges& log) { return std::int64_t{log.is_failed}; }},
}};

constexpr std::array<LogGauge, 5> kTieredLogGauges{{
    {"log_local_start_offset", "First offset of a tiered log that is served from the disk.",
     [](const LogGauges& log) { return log.local_start; }},
    {"log_remote_end_offset", "End of the records that are known to be in the bucket.",
     [](const LogGauges& log) { return log.remote_end; }},
    {"log_remote_bytes", "Size of the segments in the bucket.",
     [](const LogGauges& log) { return log.remote_bytes; }},
    {"log_unuploaded_bytes", "Size of the sealed segments that this leader has not uploaded.",
     [](const LogGauges& log) { return log.unuploaded_bytes; }},
    {"log_remote_diverged", "1 for a log that its manifest in the bucket contradicts.",
     [](const LogGauges& log) { return std::int64_t{log.has_diverged}; }},
}};

void add_logs(Page& page, const MetricsPage& metrics) {
  std::vector<std::string> labels;
  labels.reserve(metrics.logs.size());
  for (const LogGauges& log : metrics.logs) {
    const bool is_sum = log.name.partition == kAllPartitions;
    labels.push_back(label("topic", log.name.topic) + ',' +
                     label("partition", is_sum ? "all" : std::to_string(log.name.partition)));
  }
  for (const LogGauge& gauge : kLogGauges) {
    page.metric(gauge.name, "gauge", gauge.help);
    for (std::size_t i = 0; i < labels.size(); ++i) {
      if (gauge.is_offset && metrics.logs[i].name.partition == kAllPartitions) continue;
      page.sample(labels[i], gauge.value(metrics.logs[i]));
    }
  }
  for (const LogGauge& gauge : kTieredLogGauges) {
    page.metric(gauge.name, "gauge", gauge.help);
    for (std::size_t i = 0; i < labels.size(); ++i) {
      if (metrics.logs[i].remote_end != kNoOffset)
        page.sample(labels[i], gauge.value(metrics.logs[i]));
    }
  }
  page.metric("log_corrupt_reads_total", "counter", "Reads that found corruption.");
  for (std::size_t i = 0; i < labels.size(); ++i)
    page.sample(labels[i], metrics.logs[i].corrupt_reads);
  page.metric("log_maintenance_failures", "gauge",
              "Consecutive failures of a background task; no sample once it succeeds.");
  for (std::size_t i = 0; i < labels.size(); ++i) {
    for (const auto& [task, count] : metrics.logs[i].maintenance_failures)
      page.sample(labels[i] + ',' + label("task", task), count);
  }
  page.metric("log_oldest_open_transaction_seconds", "gauge",
              "Age of the transaction that holds the last stable offset.");
  for (std::size_t i = 0; i < labels.size(); ++i) {
    const TimestampMs last = metrics.logs[i].oldest_txn_ms;
    if (last == kNoTimestamp) continue;
    page.sample(labels[i], seconds(static_cast<double>(metrics.now_ms - last) / 1000));
  }
}

/// A replicated broker adds this metric itself, so it has no header without samples.
void add_lags(Page& page, const std::vector<GroupLag>& lags) {
  if (lags.empty()) return;
  page.metric("group_lag_records", "gauge", "Records after a group's committed offset.");
  for (const GroupLag& lag : lags) {
    page.sample(label("group", lag.group) + ',' + label("topic", lag.partition.topic) + ',' +
                    label("partition", std::to_string(lag.partition.partition)),
                lag.records);
  }
}

void add_longest_iterations(Page& page, const std::vector<std::int64_t>& longest_ns) {
  page.metric("shard_longest_iteration_seconds", "gauge",
              "CPU time of a shard's longest iteration in the last one to two minutes.");
  for (std::size_t i = 0; i < longest_ns.size(); ++i)
    page.sample(label("shard", std::to_string(i)),
                seconds(static_cast<double>(longest_ns[i]) / 1e9));
}

struct DirectoryGauge {
  std::string_view name;
  std::string_view help;
  std::int64_t (*value)(const DataDirSummary& directory);
};

constexpr std::array<DirectoryGauge, 4> kDirectoryGauges{{
    {"directory_free_bytes", "Free space on the file system of a data directory.",
     [](const DataDirSummary& directory) { return directory.free_bytes; }},
    {"directory_reserve_bytes", "Space reserved for markers and checkpoints on a full disk.",
     [](const DataDirSummary& directory) { return directory.reserve_bytes; }},
    {"directory_full", "1 while appends are rejected for lack of space.",
     [](const DataDirSummary& directory) {
       return std::int64_t{directory.state == DataDirSummary::State::kFull};
     }},
    {"directory_failed", "1 for a data directory whose logs are offline.",
     [](const DataDirSummary& directory) {
       return std::int64_t{directory.state == DataDirSummary::State::kFailed};
     }},
}};

void add_directories(Page& page, const MetricsPage& metrics) {
  for (const DirectoryGauge& gauge : kDirectoryGauges) {
    page.metric(gauge.name, "gauge", gauge.help);
    for (const DataDirSummary& directory : metrics.directories) {
      const std::int64_t value = gauge.value(directory);  // -1 if it is unknown
      if (value >= 0) page.sample(label("directory", directory.path), value);
    }
  }
  page.metric("directory_bandwidth_bytes_per_second", "gauge",
              "Estimated bandwidth of a data directory's device.");
  for (const auto& [path, cost] : metrics.device_costs)
    page.sample(label("directory", path), cost.bytes_per_second);
  page.metric("directory_request_seconds", "gauge",
              "Estimated time for which a request occupies that device, besides its transfer.");
  for (const auto& [path, cost] : metrics.device_costs)
    page.sample(label("directory", path), seconds(static_cast<double>(cost.request_ns) / 1e9));
  page.metric("damaged_logs", "gauge",
              "Logs with known corruption or an unacknowledged loss, open or not.");
  // `damaged_logs` already includes the logs that are read-only.
  const auto is_writable_with_damage = [](const LogGauges& log) {
    return has_damage(log) && !log.is_damaged;
  };
  page.sample({},
              metrics.damaged_logs + std::ranges::count_if(metrics.logs, is_writable_with_damage));
}

/// Offsets are added too, so that the gauges that are their differences become sums.
void add_gauges(LogGauges& sum, const LogGauges& log) {
  for (const auto member :
       {&LogGauges::last_stable, &LogGauges::high_watermark, &LogGauges::durable_end,
        &LogGauges::log_end, &LogGauges::segments, &LogGauges::bytes, &LogGauges::producers,
        &LogGauges::open_txns, &LogGauges::compaction_debt_bytes, &LogGauges::corrupt_reads,
        &LogGauges::lost_offsets})
    sum.*member += log.*member;
  sum.producers_evicted += log.producers_evicted;
  for (const auto& [task, count] : log.maintenance_failures)
    sum.maintenance_failures[task] = std::max(sum.maintenance_failures[task], count);
  sum.is_damaged = sum.is_damaged || log.is_damaged;
  sum.is_failed = sum.is_failed || log.is_failed;
  if (log.oldest_txn_ms != kNoTimestamp &&
      (sum.oldest_txn_ms == kNoTimestamp || log.oldest_txn_ms < sum.oldest_txn_ms))
    sum.oldest_txn_ms = log.oldest_txn_ms;
}

}  // namespace

void sum_internal_logs(std::vector<LogGauges>& logs) {
  for (LogGauges& log : std::exchange(logs, {})) {
    if (log.name.topic != kOffsetsLogTopic && log.name.topic != kTransactionLogTopic) {
      logs.push_back(std::move(log));
      continue;
    }
    if (logs.empty() || logs.back().name.topic != log.name.topic)
      logs.push_back({.name = {log.name.topic, kAllPartitions}});
    add_gauges(logs.back(), log);
  }
}

std::string encode_metrics(const MetricsPage& page) {
  Page out;
  add_counters(out, page);
  add_logs(out, page);
  add_lags(out, page.lags);
  add_longest_iterations(out, page.longest_iterations_ns);
  out.metric("prepared_transactions", "gauge",
             "Transactions that wait for their application to complete them.");
  out.sample({}, page.prepared_transactions);
  out.metric(
      "recovery_bytes", "gauge",
      "Bytes of journals and segments that recovery would replay or scan after a crash now.");
  out.sample({}, page.recovery_bytes);
  add_directories(out, page);
  return out.take();
}

}  // namespace oncelog
