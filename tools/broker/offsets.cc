// ListOffsets, OffsetForLeaderEpoch, DeleteRecords: answers that may have to be read from the disk.
#include <memory>
#include <utility>

#include "tools/broker/broker.h"
#include "tools/broker/event_log.h"
#include "tools/broker/handlers.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

/// Has `answer(log, asked)` say something to each partition, where it may block. Partitions that
/// are not there, or are not served, get an error; so do requests of another leader's time.
template <class Response, class Asked, class Answer>
void ask_logs(Broker& broker, const std::vector<ByTopic<Asked>>& topics, Reply<Response> reply,
              Answer answer) {
  using Answered = decltype(answer(std::declval<Log&>(), topics[0].partitions[0]));
  const auto response = std::make_shared<Response>();
  const auto logs = std::make_shared<std::vector<std::shared_ptr<Log>>>();
  response->topics = answer_each(topics, [&](const std::string& topic, const Asked& asked) {
    Answered answered;
    answered.partition = asked.partition;
    const std::shared_ptr<Partition> partition = broker.topics().find(topic, asked.partition);
    logs->push_back(partition ? partition->log : nullptr);
    if (!partition) answered.error = KafkaError::kUnknownTopicOrPartition;
    if (partition && !partition->log) answered.error = KafkaError::kKafkaStorageError;
    return answered;
  });
  broker.loop().block(
      [response, logs, topics, answer = std::move(answer)] {
        std::size_t next = 0;
        for (std::size_t i = 0; i < topics.size(); ++i) {
          for (std::size_t j = 0; j < topics[i].partitions.size(); ++j) {
            const std::shared_ptr<Log>& log = (*logs)[next++];
            if (log) response->topics[i].partitions[j] = answer(*log, topics[i].partitions[j]);
          }
        }
      },
      [response, reply = std::move(reply)] { reply(std::move(*response)); });
}

constexpr TimestampMs kEarliestLocalTimestamp = -4;
constexpr TimestampMs kLatestTieredTimestamp = -5;

/// Versions 7, 8 and 9 of ListOffsets each add one negative timestamp with a special meaning.
TimestampMs lowest_timestamp_of(std::int16_t version) {
  if (version >= 9) return kLatestTieredTimestamp;
  if (version == 8) return kEarliestLocalTimestamp;
  return version == 7 ? kMaxTimestamp : kEarliestTimestamp;
}

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): the table of APIs gives requests away.

void list_offsets(Broker& broker, const RequestContext& context, ListOffsetsRequest request,
                  Reply<ListOffsetsResponse> reply) {
  const Isolation isolation =
      request.isolation == 1 ? Isolation::kReadCommitted : Isolation::kReadUncommitted;
  const TimestampMs lowest = lowest_timestamp_of(context.version);
  // As in Kafka, an unsupported timestamp takes precedence over an unknown partition.
  const auto respond = [topics = request.topics, lowest, reply](ListOffsetsResponse response) {
    for (std::size_t i = 0; i < topics.size(); ++i) {
      for (std::size_t j = 0; j < topics[i].partitions.size(); ++j) {
        if (topics[i].partitions[j].timestamp < lowest)
          response.topics[i].partitions[j].error = KafkaError::kUnsupportedVersion;
      }
    }
    reply(std::move(response));
  };
  ask_logs<ListOffsetsResponse>(
      broker, request.topics, respond,
      [isolation, lowest](const Log& log, const ListOffsetsRequest::Partition& asked) {
        ListOffsetsResponse::Partition out;
        out.partition = asked.partition;
        out.error = asked.timestamp < lowest ? KafkaError::kUnsupportedVersion
                                             : check_epoch(log, asked.current_leader_epoch);
        if (out.error != KafkaError::kNone) return out;
        // There is no tiered storage, so the whole log is local.
        if (asked.timestamp == kLatestTieredTimestamp) return out;
        const auto found = log.offset_for_timestamp(
            asked.timestamp == kEarliestLocalTimestamp ? kEarliestTimestamp : asked.timestamp,
            isolation);
        if (!found.ok()) {
          out.error = error_of(found.error());
          return out;
        }
        out.timestamp = found->timestamp;
        out.offset = found->offset;
        out.leader_epoch = found->leader_epoch;
        return out;
      });
}

void offset_for_leader_epoch(Broker& broker, const RequestContext&,
                             OffsetForLeaderEpochRequest request,
                             Reply<OffsetForLeaderEpochResponse> reply) {
  ask_logs(broker, request.topics, std::move(reply),
           [](const Log& log, const OffsetForLeaderEpochRequest::Partition& asked) {
             OffsetForLeaderEpochResponse::Partition out;
             out.partition = asked.partition;
             out.error = check_epoch(log, asked.current_leader_epoch);
             if (out.error != KafkaError::kNone) return out;
             const Result<LeaderEpochEnd> end = log.end_offset_for_epoch(asked.leader_epoch);
             if (!end.ok()) {
               out.error = error_of(end.error());
               return out;
             }
             out.leader_epoch = end->epoch;
             out.end_offset = end->end_offset;
             return out;
           });
}

void delete_records(Broker& broker, const RequestContext&, DeleteRecordsRequest request,
                    Reply<DeleteRecordsResponse> reply) {
  ask_logs(broker, request.topics, std::move(reply),
           [](Log& log, const DeleteRecordsRequest::Partition& asked) {
             DeleteRecordsResponse::Partition out;
             out.partition = asked.partition;
             // The library would do it; a broker keeps compacted logs whole.
             if (!log.options().cleanup_delete) {
               out.error = KafkaError::kPolicyViolation;
               return out;
             }
             const Offset before = log.offsets().log_start;
             const Result<Offset> start = log.delete_records(asked.offset);
             if (start.ok()) out.log_start = *start;
             if (start.ok() && *start > before) {
               log_event(
                   Level::kInfo, "records_deleted", to_string(log.name()),
                   text("DeleteRecords moved the log start offset from {} to {}", before, *start));
             }
             out.error = error_of(start.status());
             return out;
           });
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
