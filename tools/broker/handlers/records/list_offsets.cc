// ListOffsets and OffsetForLeaderEpoch: questions about a log's offsets.
#include <algorithm>
#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tools/broker/handlers/records/handlers.h"
#include "tools/broker/handlers/records/services.h"
#include "tools/broker/net/ask.h"
#include "tools/broker/net/countdown.h"
#include "tools/broker/replication/leader_role.h"
#include "tools/broker/replication/leadership.h"
#include "tools/broker/replication/replica.h"
#include "tools/broker/topics/disk_work.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

/// For versions before 10, which have no timeout. It is Kafka's default.
constexpr std::int32_t kRemoteSearchTimeoutMs = 30'000;

/// Versions 7, 8, 9 and 11 of ListOffsets each add one negative timestamp with a special meaning.
TimestampMs lowest_timestamp_of(std::int16_t version) {
  if (version >= 11) return kEarliestPendingTimestamp;
  if (version >= 9) return kLatestTieredTimestamp;
  if (version == 8) return kEarliestLocalTimestamp;
  return version == 7 ? kMaxTimestamp : kEarliestTimestamp;
}

/// One partition of a ListOffsets request.
struct OffsetSearch {
  std::shared_ptr<Partition> partition;
  TimestampMs timestamp = kNoTimestamp;
  ListOffsetsResponse::Partition* out = nullptr;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;  // of the replica, when the search began
  /// A new leader's high watermark can be below one that clients have already seen (KIP-207).
  bool is_watermark_behind = false;
  bool is_remote = false;
};

struct OffsetSearches {
  ListOffsetsResponse response;
  std::vector<OffsetSearch> searches;
  Isolation isolation = Isolation::kReadUncommitted;
  KafkaError not_available = KafkaError::kOffsetNotAvailable;
};

bool reads_records(const OffsetSearch& search) {
  return search.timestamp >= 0 || search.timestamp == kMaxTimestamp;
}

/// Of the segments that a search reads from the bucket.
TimestampMs largest_remote_timestamp(const Log& log) {
  TimestampMs largest = kNoTimestamp;
  const Offset end = log.intact_start();
  const auto manifest = log.remote_state().manifest;
  if (!manifest || log.offsets().log_start >= end) return largest;
  for (const RemoteSegment& segment : manifest->segments) {
    if (segment.base_offset < end) largest = std::max(largest, segment.largest_timestamp);
  }
  return largest;
}

/// For kMaxTimestamp, it searches the disk for a record that is later than all remote ones.
bool needs_bucket(const OffsetSearch& search) {
  const Log& log = *search.partition->log;
  const TimestampMs largest = largest_remote_timestamp(log);
  if (largest < 0 || search.timestamp > largest) return false;
  if (search.timestamp != kMaxTimestamp || largest == kUnlimited) return true;
  const Result<TimestampOffset> later = log.offset_for_timestamp(largest + 1, Isolation::kUnsynced);
  return !later.ok() || later->offset == kNoOffset;
}

/// Blocks if `reads_records`.
ListOffsetsResponse::Partition run_search(const OffsetSearch& search, const OffsetSearches& all) {
  const std::int32_t index = search.partition->name.partition;
  const Result<TimestampOffset> found =
      search.partition->log->offset_for_timestamp(search.timestamp, all.isolation);
  if (!found.ok()) return {index, log_error(*search.partition, found.error())};
  const bool depends_on_end = search.timestamp == kLatestTimestamp ||
                              search.timestamp == kMaxTimestamp ||
                              (search.timestamp >= 0 && found->offset == kNoOffset);
  if (search.is_watermark_behind && depends_on_end) return {index, all.not_available};
  return {index, KafkaError::kNone, found->timestamp, found->offset, found->leader_epoch};
}

/// Runs the remote searches on workers of their own, so that a slow bucket delays no work for a
/// disk. Calls `done` after the last one, or after `timeout_ms` with REQUEST_TIMED_OUT for the
/// unfinished ones.
void search_remote(Node& broker, const std::shared_ptr<OffsetSearches>& all,
                   std::int32_t timeout_ms, const Loop::Task& done) {
  if (std::ranges::none_of(all->searches, &OffsetSearch::is_remote)) return done();
  Loop& loop = broker.loop();
  const auto is_over = std::make_shared<std::atomic<bool>>(false);
  const auto finish = [is_over, done] {
    if (!is_over->exchange(true)) done();
  };
  const Countdown searched([&loop, finish, timer = loop.after(timeout_ms, finish)] {
    loop.cancel(timer);
    finish();
  });
  // A pool has two threads.
  const std::size_t pools = (broker.options().remote.reader_threads + 1) / 2;
  for (const OffsetSearch& one : all->searches) {
    if (!one.is_remote) continue;
    const OffsetSearch* const search = &one;
    const TopicPartition& name = search->partition->name;
    const std::size_t pool =
        std::hash<std::string>()(name.topic) + static_cast<std::size_t>(name.partition);
    search->out->error = KafkaError::kRequestTimedOut;
    ask_on(
        loop, text("<remote search {}>", pool % pools),
        [all, search, is_over] {
          return *is_over ? ListOffsetsResponse::Partition() : run_search(*search, *all);
        },
        [all, search, is_over, end = searched.add()](const ListOffsetsResponse::Partition& found) {
          if (!*is_over) *search->out = found;
          end();
        });
  }
  searched.start();
}

/// Runs each search on the loop, on the workers of its disk, or on those for the bucket.
void run_searches(Node& broker, const std::shared_ptr<OffsetSearches>& all, std::int32_t timeout_ms,
                  Loop::Task done) {
  DiskWork work;
  for (OffsetSearch& search : all->searches) {
    if (!reads_records(search)) {
      *search.out = run_search(search, *all);
      continue;
    }
    work.add(*search.partition->log, [all, &search] {
      search.is_remote = needs_bucket(search);
      if (!search.is_remote) *search.out = run_search(search, *all);
    });
  }
  std::move(work).run(broker.loop(), [&broker, all, timeout_ms, done = std::move(done)] {
    search_remote(broker, all, timeout_ms, done);
  });
}

OffsetSearch plan_search(std::shared_ptr<Partition> partition, TimestampMs timestamp,
                         std::int32_t replica_id) {
  OffsetSearch search{std::move(partition), timestamp};
  if (const Replica* const replica = search.partition->replica.get()) {
    const auto lock = replica->lock();
    const LeaderRole* const leader = replica->leader();
    search.leader_epoch = replica->leader_epoch();
    search.is_watermark_behind = replica_id == -1 && leader != nullptr &&
                                 leader->committed_end() < leader->rules().epoch_start();
  }
  return search;
}

/// A result is void if the epoch changed meanwhile, because the log may have been truncated.
void discard_outdated(const OffsetSearch& search) {
  const Replica* const replica = search.partition->replica.get();
  if (replica == nullptr || replica->check_epoch(search.leader_epoch) == KafkaError::kNone) return;
  *search.out = {search.out->partition, KafkaError::kNotLeaderOrFollower};
}

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): the table of APIs gives requests away.

void list_offsets(RecordServices& broker, const RequestContext& context, ListOffsetsRequest request,
                  Reply<ListOffsetsResponse> reply) {
  const auto all = std::make_shared<OffsetSearches>();
  if (request.isolation == 1) all->isolation = Isolation::kReadCommitted;
  if (request.replica != -1 && broker.is_member()) all->isolation = Isolation::kUnsynced;
  if (context.version < 5) all->not_available = KafkaError::kLeaderNotAvailable;
  all->response.topics =
      answer_each(request.topics, [](const std::string&, const ListOffsetsRequest::Partition& it) {
        return ListOffsetsResponse::Partition{it.partition};
      });
  const auto check = request.replica == kDebuggingReplica ? check_replica : check_leader;
  for (std::size_t i = 0; i < request.topics.size(); ++i) {
    for (std::size_t j = 0; j < request.topics[i].partitions.size(); ++j) {
      const ListOffsetsRequest::Partition& asked = request.topics[i].partitions[j];
      ListOffsetsResponse::Partition& out = all->response.topics[i].partitions[j];
      auto partition = broker.topics().find(request.topics[i].topic, asked.partition);
      // As in Kafka, an unsupported timestamp takes precedence over an unknown partition.
      out.error = asked.timestamp < lowest_timestamp_of(context.version)
                      ? KafkaError::kUnsupportedVersion
                      : check(partition.get(), asked.current_leader_epoch);
      if (out.error != KafkaError::kNone) continue;
      all->searches.push_back(plan_search(std::move(partition), asked.timestamp, request.replica));
      all->searches.back().out = &out;
    }
  }
  const std::int32_t timeout_ms =
      request.timeout_ms > 0 ? request.timeout_ms : kRemoteSearchTimeoutMs;
  run_searches(broker, all, timeout_ms, [all, reply = std::move(reply)] {
    for (const OffsetSearch& search : all->searches)
      discard_outdated(search);
    reply(std::move(all->response));
  });
}

void offset_for_leader_epoch(RecordServices& broker, const RequestContext&,
                             OffsetForLeaderEpochRequest request,
                             Reply<OffsetForLeaderEpochResponse> reply) {
  const auto find_end = [&broker](const std::string& topic,
                                  const OffsetForLeaderEpochRequest::Partition& asked) {
    const std::shared_ptr<Partition> partition = broker.topics().find(topic, asked.partition);
    OffsetForLeaderEpochResponse::Partition out{
        check_leader(partition.get(), asked.current_leader_epoch), asked.partition};
    if (out.error != KafkaError::kNone) return out;
    const Result<LeaderEpochEnd> end = partition->log->end_offset_for_epoch(asked.leader_epoch);
    if (!end.ok()) {
      out.error = log_error(*partition, end.error());
      return out;
    }
    out.leader_epoch = end->epoch;
    out.end_offset = end->end_offset;
    return out;
  };
  reply({answer_each(request.topics, find_end)});
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
