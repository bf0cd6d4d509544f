// Partitions are looked up each time, because a topic can be replaced while a request waits.
#include "tools/broker/handlers/records/fetch_examiner.h"

#include <algorithm>
#include <utility>

#include "tools/broker/replication/leader_role.h"
#include "tools/broker/replication/leadership.h"
#include "tools/broker/replication/replica.h"
#include "tools/broker/replication/tiering_exit.h"

namespace oncelog::tools::broker {

namespace {

void report_offsets(const LogOffsets& offsets, FetchedPartition& out) {
  out.high_watermark = offsets.high_watermark;
  out.last_stable = offsets.last_stable;
  out.log_start = offsets.log_start;
}

/// Compares the epoch of the reader's last batch with the log's history, and reports in `out` where
/// they diverge (KIP-595).
KafkaError check_divergence(const Log& log, const WantedPartition& asked, FetchedPartition& out) {
  if (asked.last_fetched_epoch < 0) return KafkaError::kNone;
  const Result<LeaderEpochEnd> end = log.end_offset_for_epoch(asked.last_fetched_epoch);
  if (!end.ok()) return error_of(end.error());
  const LogOffsets offsets = log.offsets();
  if (end->end_offset == kNoOffset || asked.offset < offsets.log_start)
    return KafkaError::kOffsetOutOfRange;
  if (end->epoch < asked.last_fetched_epoch || end->end_offset < asked.offset) {
    out.diverging_epoch = end->epoch;
    out.diverging_end = end->end_offset;
    report_offsets(offsets, out);
  }
  return KafkaError::kNone;
}

Survey::Report survey_report(const WantedPartition& asked, std::int64_t broker_epoch) {
  Survey::Report report{
      {asked.last_fetched_epoch, asked.offset}, broker_epoch, asked.follower_log_start};
  report.earlier_epochs.reserve(asked.earlier_epochs.size());
  for (const FetchPartitionsRequest::EpochEnd& earlier : asked.earlier_epochs)
    report.earlier_epochs.push_back({earlier.epoch, earlier.end});
  return report;
}

}  // namespace

FetchExaminer::FetchExaminer(RecordServices& broker, const RequestContext& context,
                             const FetchPartitionsRequest& request, FetchSession& session)
    : broker_(broker),
      version_(context.version),
      replica_(request.replica),
      broker_epoch_(request.replica_epoch),
      has_session_(session.id() != 0) {
  if (request.isolation == 1) isolation_ = Isolation::kReadCommitted;
  if (replica_ >= 0 && broker.is_member()) isolation_ = Isolation::kAcknowledged;
  if (replica_ < 0 && broker.options().security.authorizer.enabled)
    session.check_acls(access_.emplace(broker.access(context)).acl_version());
}

FetchItem FetchExaminer::examine(FetchSession::Entry entry, bool is_new) {
  FetchItem item{std::move(entry)};
  item.asked = item.entry->asked;
  item.out.partition = item.asked.partition;
  KafkaError error = find(item);
  if (error == KafkaError::kNone)
    error = is_follower() ? examine_for_follower(item, is_new) : examine_for_consumer(item);
  item.out.error = error;
  return item;
}

KafkaError FetchExaminer::find(FetchItem& item) {
  const SessionPartition& entry = *item.entry;
  const bool has_id = version_ >= kFetchByTopicIdFrom;
  const Topics& topics = broker_.topics();
  std::shared_ptr<Partition> partition =
      has_id ? topics.find(entry.topic_id, entry.asked.partition, topic_)
             : topics.find(entry.topic, entry.asked.partition);
  if (has_id && topic_.empty()) return KafkaError::kUnknownTopicId;
  if (access_) {
    const auto [decision, is_new] = allowed_.try_emplace(has_id ? topic_ : entry.topic);
    if (is_new) decision->second = access_->allows_topic(AclOperation::kRead, decision->first);
    if (!decision->second) return KafkaError::kTopicAuthorizationFailed;
  }
  item.source.partition = partition;
  if (!partition || !partition->log) return check_replica(partition.get());
  item.seen_version = partition->arrivals->version();
  return KafkaError::kNone;
}

KafkaError FetchExaminer::examine_for_consumer(FetchItem& item) const {
  // A Java leader can send a consumer to a follower in its rack (KIP-392).
  constexpr std::int16_t kFromFollowerFrom = 11;
  constexpr std::int16_t kZstdFrom = 10;
  const Partition& partition = *item.source.partition;
  const Log& log = *partition.log;
  const auto check =
      version_ < kFromFollowerFrom && replica_ != kDebuggingReplica ? check_leader : check_replica;
  KafkaError error = check(&partition, item.asked.current_leader_epoch);
  if (error != KafkaError::kNone) return error;
  // Only a single node gets here with a follower's request, for which no topic needs Read.
  if (replica_ >= 0) return KafkaError::kNotLeaderOrFollower;
  if (version_ < kZstdFrom && log.options().compression == Codec::kZstd)
    return KafkaError::kUnsupportedCompressionType;
  error = check_divergence(log, item.asked, item.out);
  if (error != KafkaError::kNone || item.has_failed()) return error;
  const LogOffsets offsets = log.offsets();
  if (item.asked.offset < offsets.log_start || item.asked.offset > offsets.log_end) {
    // The log may just have become a follower's and been truncated.
    error = check(&partition, item.asked.current_leader_epoch);
    return error == KafkaError::kNone ? KafkaError::kOffsetOutOfRange : error;
  }
  report_offsets(offsets, item.out);
  if (isolation_ == Isolation::kReadCommitted) item.out.aborted.emplace();
  if (item.asked.offset < visible_end(offsets, isolation_))
    item.end = visible_end(offsets, isolation_);
  return KafkaError::kNone;
}

KafkaError FetchExaminer::examine_for_follower(FetchItem& item, bool is_new) const {
  SessionPartition& entry = *item.entry;
  const WantedPartition& asked = entry.asked;
  const Log& log = *item.source.partition->log;
  Replica& replica = *item.source.partition->replica;
  const auto lock = replica.lock();
  KafkaError error = replica.check_epoch(asked.current_leader_epoch);
  if (error != KafkaError::kNone) return error;
  if (!replica.admit_follower(replica_, survey_report(asked, broker_epoch_)))
    return KafkaError::kNotLeaderOrFollower;
  LeaderRole& leader = *replica.leader();
  error = leader.rules().check_follower(replica_, broker_epoch_);
  if (error == KafkaError::kNone) error = check_divergence(log, asked, item.out);
  if (error != KafkaError::kNone || item.has_failed()) return error;
  const LogOffsets offsets = log.offsets();
  if (asked.offset < offsets.log_start || asked.offset > offsets.unsynced_end)
    return KafkaError::kOffsetOutOfRange;
  // While tiered storage is being turned off, a follower needs every record on its disk.
  if (asked.offset < offsets.local_start && !replica.tiering_exit().is_pending()) {
    return replica.agrees_with_bucket() ? KafkaError::kOffsetMovedToTieredStorage
                                        : KafkaError::kKafkaStorageError;
  }
  if (is_new)
    leader.record_fetch({replica_, broker_epoch_, asked.offset, asked.follower_log_start,
                         asked.follower_local_start, asked.switch_serial});
  if (asked.follower_local_start != kNoOffset)
    error = replica.tiering_exit().order_for(leader.rules(), replica_);
  if (error != KafkaError::kNone) return error;
  if (is_new && !has_session_) {  // nothing is remembered of earlier responses
    entry.high_watermark = std::min(asked.high_watermark, offsets.high_watermark);
    entry.log_start = offsets.log_start;
    entry.forked_from = replica.forked_from();
  }
  report_offsets(offsets, item.out);
  item.out.switch_serial = replica.tiering_exit().serial_to_send(asked.switch_serial);
  item.out.forked_from = replica.forked_from();
  item.leader_epoch = leader.rules().partition().leader_epoch;
  item.is_outside_isr = !leader.rules().is_in_isr(replica_);
  if (item.is_outside_isr) item.source.range_check = RangeCheck::kAlways;
  // Discarding such a batch costs the leadership, which is worth it only if a commit waits.
  item.source.reads_unsynced = !item.is_outside_isr;
  const Offset end = item.is_outside_isr ? offsets.acknowledged_end : offsets.unsynced_end;
  if (std::max(asked.offset, entry.empty_until) < end && !leader.is_throttled(replica_)) {
    item.end = end;
    item.settled_end = offsets.acknowledged_end;
    item.asked.bytes_max =
        static_cast<std::int32_t>(std::min<std::int64_t>(asked.bytes_max, leader.segment_bytes()));
  }
  return KafkaError::kNone;
}

void FetchExaminer::confirm(FetchItem& item) {
  Replica& replica = *item.source.partition->replica;
  const auto lock = replica.lock();
  const KafkaError error = replica.check_leader(item.leader_epoch);
  if (error == KafkaError::kNone)
    return replica.leader()->record_sent(static_cast<std::int64_t>(item.out.records.size()),
                                         !item.is_outside_isr);
  item.out = {};
  item.out.partition = item.asked.partition;
  item.out.error = error;
}

}  // namespace oncelog::tools::broker
