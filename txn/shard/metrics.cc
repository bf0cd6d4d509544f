// Metrics: buckets, quantiles, snapshots.
#include "oncelog/metrics.h"

#include <algorithm>
#include <limits>
#include <numeric>

#include "storage/base/log_linear_buckets.h"
#include "txn/shard/metrics_recorder.h"

namespace oncelog {
namespace {

using Buckets = LogLinearBuckets<4>;
constexpr std::uint64_t kLastBegin = Buckets::begin_of(LatencyHistogram::kBuckets - 1);
static_assert(kLastBegin == std::uint64_t{1} << 34);  // 17 s

/// A threshold on 32-bit random numbers that selects one in sixteen.
constexpr std::uint32_t kSampledBelow = 1U << 28;

IoPathCounts paths_since(const IoPathCounts& now, const IoPathCounts& earlier) {
  return {now.ring - earlier.ring, now.worker - earlier.worker, now.blocking - earlier.blocking};
}

}  // namespace

std::int64_t LatencyHistogram::bucket_end_ns(std::size_t bucket) {
  if (bucket + 1 >= kBuckets) return std::numeric_limits<std::int64_t>::max();
  return static_cast<std::int64_t>(Buckets::begin_of(bucket + 1));
}

std::uint64_t LatencyHistogram::count() const {
  return std::accumulate(counts.begin(), counts.end(), std::uint64_t{0});
}

std::int64_t LatencyHistogram::quantile_ns(double part) const {
  const double wanted = part * static_cast<double>(count());
  std::uint64_t seen = 0;
  for (std::size_t i = 0; i < kBuckets; ++i) {
    if (counts[i] == 0) continue;
    const auto before = static_cast<double>(seen);
    seen += counts[i];
    if (static_cast<double>(seen) < wanted) continue;
    // Interpolates linearly within the bucket.
    const std::uint64_t begin = Buckets::begin_of(i);
    const auto width = static_cast<double>(Buckets::begin_of(i + 1) - begin);
    const double fraction = std::max(wanted - before, 0.0) / static_cast<double>(counts[i]);
    return static_cast<std::int64_t>(begin) + static_cast<std::int64_t>(width * fraction);
  }
  return 0;
}

LatencyHistogram LatencyHistogram::since(const LatencyHistogram& earlier) const {
  LatencyHistogram later = *this;
  for (std::size_t i = 0; i < kBuckets; ++i)
    later.counts[i] -= earlier.counts[i];
  later.sum_ns -= earlier.sum_ns;
  return later;
}

StoreMetrics StoreMetrics::since(const StoreMetrics& earlier) const {
  StoreMetrics later;
  later.appends = appends - earlier.appends;
  later.appended_bytes = appended_bytes - earlier.appended_bytes;
  later.validate = validate.since(earlier.validate);
  later.queue = queue.since(earlier.queue);
  later.write = write.since(earlier.write);
  later.index = index.since(earlier.index);
  later.sync = sync.since(earlier.sync);
  later.wake_up = wake_up.since(earlier.wake_up);
  later.segments_deleted = segments_deleted - earlier.segments_deleted;
  later.segments_untimed = segments_untimed - earlier.segments_untimed;
  later.compactions = compactions - earlier.compactions;
  later.compaction_bytes_read = compaction_bytes_read - earlier.compaction_bytes_read;
  later.compaction_bytes_written = compaction_bytes_written - earlier.compaction_bytes_written;
  later.compaction_skips = compaction_skips - earlier.compaction_skips;
  later.single_frame_commits = single_frame_commits - earlier.single_frame_commits;
  later.fast_device_frames = fast_device_frames - earlier.fast_device_frames;
  later.writes = paths_since(writes, earlier.writes);
  later.syncs = paths_since(syncs, earlier.syncs);
  later.remote = remote;
  for (const auto counter :
       {&RemoteCounts::gets, &RemoteCounts::puts, &RemoteCounts::lists, &RemoteCounts::removes,
        &RemoteCounts::errors, &RemoteCounts::downloaded_bytes, &RemoteCounts::uploaded_bytes,
        &RemoteCounts::cache_hits, &RemoteCounts::cache_misses})
    later.remote.*counter -= earlier.remote.*counter;
  for (std::size_t i = 0; i < background.size(); ++i) {
    const IoClassCounts& now = background.at(i);
    const IoClassCounts& before = earlier.background.at(i);
    later.background.at(i) = {now.bytes - before.bytes, now.requests - before.requests,
                              now.wait_ns - before.wait_ns};
  }
  return later;
}

void LatencyRecorder::record(std::int64_t duration_ns) {
  const std::int64_t duration = std::max<std::int64_t>(duration_ns, 0);
  const std::size_t bucket = std::min(Buckets::index_of(static_cast<std::uint64_t>(duration)),
                                      LatencyHistogram::kBuckets - 1);
  counts_[bucket].fetch_add(1, std::memory_order_relaxed);
  sum_ns_.fetch_add(duration, std::memory_order_relaxed);
}

void LatencyRecorder::add_to(LatencyHistogram& out) const {
  for (std::size_t i = 0; i < LatencyHistogram::kBuckets; ++i)
    out.counts[i] += counts_[i].load(std::memory_order_relaxed);
  out.sum_ns += sum_ns_.load(std::memory_order_relaxed);
}

void MetricsRecorder::count_append(std::int64_t bytes) {
  // Only the driver writes, so a load and a store suffice. They cost less than an atomic add.
  const auto add = [](std::atomic<std::uint64_t>& counter, std::uint64_t more) {
    counter.store(counter.load(std::memory_order_relaxed) + more, std::memory_order_relaxed);
  };
  add(appends_, 1);
  add(appended_bytes_, static_cast<std::uint64_t>(bytes));
}

void MetricsRecorder::count_compaction(const CompactionResult& pass) {
  ++compactions_;
  compaction_bytes_read_ += static_cast<std::uint64_t>(pass.bytes_read);
  compaction_bytes_written_ += static_cast<std::uint64_t>(pass.bytes_written);
  compaction_skips_ += pass.skipped.size();
}

void IoPathRecorder::count(IoPath path) {
  if (path == IoPath::kRing) ++ring_;
  if (path == IoPath::kWorker) ++worker_;
  if (path == IoPath::kBlocking) ++blocking_;
}

void MetricsRecorder::count_io(const IoCompletion& completion, std::int64_t begun_ns,
                               std::int64_t ended_ns) {
  io_begun_ns_ = begun_ns;
  if (completion.kind == IoRequest::Kind::kWrite) {
    if (!completion.synced) write_.record(ended_ns - begun_ns);  // else its own time is unknown
    write_paths_.count(completion.path);
  }
  if (completion.kind == IoRequest::Kind::kSync || completion.synced) {
    sync_.record(ended_ns - begun_ns);
    sync_paths_.count(completion.path);
  }
}

void MetricsRecorder::add_to(StoreMetrics& out) const {
  out.appends += appends_.load(std::memory_order_relaxed);
  out.appended_bytes += appended_bytes_.load(std::memory_order_relaxed);
  validate.add_to(out.validate);
  queue.add_to(out.queue);
  write_.add_to(out.write);
  index.add_to(out.index);
  sync_.add_to(out.sync);
  write_paths_.add_to(out.writes);
  sync_paths_.add_to(out.syncs);
  wake_up.add_to(out.wake_up);
  out.segments_deleted += segments_deleted_.load(std::memory_order_relaxed);
  out.segments_untimed += segments_untimed_.load(std::memory_order_relaxed);
  out.compactions += compactions_.load(std::memory_order_relaxed);
  out.compaction_bytes_read += compaction_bytes_read_.load(std::memory_order_relaxed);
  out.compaction_bytes_written += compaction_bytes_written_.load(std::memory_order_relaxed);
  out.compaction_skips += compaction_skips_.load(std::memory_order_relaxed);
  out.single_frame_commits += single_frame_commits_.load(std::memory_order_relaxed);
  out.fast_device_frames += fast_device_frames_.load(std::memory_order_relaxed);
}

void StepTimer::start(MetricsRecorder& metrics) {
  // Samples randomly: a fixed stride would always pick the same append of a periodic load.
  thread_local std::uint32_t state = 0;
  const bool sampled = state < kSampledBelow;
  state = state * 1664525 + 1013904223;
  if (!sampled) return;
  metrics_ = &metrics;
  begun_ns_ = metrics.now_ns();
}

}  // namespace oncelog
