// Chooses the error code that a client expects for its request and version.
#include "oncelog/response_error.h"

#include <algorithm>
#include <array>

#include "oncelog/transaction_coordinator.h"

#include "txn/internal/produce_error.h"

namespace oncelog {
namespace {

/// Whether the client sends the request to the coordinator of a group or transactional id.
bool is_sent_to_coordinator(KafkaApi api) {
  using enum KafkaApi;
  constexpr std::array kRequests{kOffsetCommit,
                                 kOffsetFetch,
                                 kJoinGroup,
                                 kHeartbeat,
                                 kLeaveGroup,
                                 kSyncGroup,
                                 kDescribeGroups,
                                 kInitProducerId,
                                 kAddPartitionsToTxn,
                                 kAddOffsetsToTxn,
                                 kEndTxn,
                                 kTxnOffsetCommit,
                                 kDeleteGroups,
                                 kOffsetDelete,
                                 kDescribeTransactions,
                                 kConsumerGroupHeartbeat,
                                 kConsumerGroupDescribe};
  return std::ranges::count(kRequests, api) > 0;
}

/// Restates an error of a coordinator's log as one of the coordinator.
ErrorCode as_coordinator_error(ErrorCode code, bool is_replicated) {
  if (code == ErrorCode::kNotOpen || code == ErrorCode::kNotLeader)
    return ErrorCode::kNotCoordinator;
  if (!is_replicated) return code;
  if (code == ErrorCode::kBusy) return ErrorCode::kCoordinatorNotAvailable;
  const bool has_moved = code == ErrorCode::kFencedLeaderEpoch ||
                         code == ErrorCode::kUnknownLeaderEpoch ||
                         kafka_error_of(code) == kafka_error_of(ErrorCode::kIo);
  return has_moved ? ErrorCode::kNotCoordinator : code;
}

/// Replaces the errors of transactions that the request's version predates.
ErrorCode as_error_of_version(ErrorCode code, KafkaApi api, std::int16_t version) {
  if (code == ErrorCode::kProducerFenced) {
    const bool is_known =
        api != KafkaApi::kTxnOffsetCommit && version >= (api == KafkaApi::kInitProducerId ? 4 : 2);
    return is_known ? code : ErrorCode::kInvalidProducerEpoch;
  }
  if (api != KafkaApi::kTxnOffsetCommit) return code;
  if (code == ErrorCode::kTransactionAbortable && version < 4) return ErrorCode::kInvalidTxnState;
  // It would be fatal, although the previous transaction may only be waiting for a closing log.
  if (code == ErrorCode::kConcurrentTransactions && version < 5)
    return ErrorCode::kCoordinatorLoading;
  return code;
}

}  // namespace

ErrorCode produce_error_of(ErrorCode code, std::int16_t api_version) noexcept {
  constexpr std::int16_t kAbortableFromVersion = 11;
  if (code == ErrorCode::kProducerFenced) return ErrorCode::kInvalidProducerEpoch;
  if (code == ErrorCode::kTransactionAbortable && api_version < kAbortableFromVersion)
    return ErrorCode::kInvalidTxnState;
  const bool is_older = transaction_version_of(TransactionRequest::kProduce, api_version) == 1;
  const bool is_temporary = code == ErrorCode::kCoordinatorLoading ||
                            code == ErrorCode::kCoordinatorNotAvailable ||
                            code == ErrorCode::kNotCoordinator ||
                            (code == ErrorCode::kConcurrentTransactions && is_older);
  return is_temporary ? ErrorCode::kNotEnoughReplicas : code;
}

std::int16_t response_error_of(ErrorCode code, KafkaApi api, std::int16_t api_version,
                               bool is_replicated) noexcept {
  constexpr std::int16_t kInvalidCommitOffsetSize = 28;
  constexpr std::int16_t kFetchStorageErrorFrom = 6;
  constexpr KafkaApi kFetchRequest{1};
  if (api == KafkaApi::kProduce) return kafka_error_of(produce_error_of(code, api_version));
  if (api == kFetchRequest && api_version < kFetchStorageErrorFrom &&
      kafka_error_of(code) == kafka_error_of(ErrorCode::kIo)) {
    return kafka_error_of(ErrorCode::kNotLeader);
  }
  const ErrorCode restated = as_coordinator_error(code, is_replicated);
  if (api == KafkaApi::kFindCoordinator || api == KafkaApi::kListGroups ||
      api == KafkaApi::kListTransactions) {
    // Any broker serves these, so clients do not retry NOT_COORDINATOR.
    return kafka_error_of(
        restated == ErrorCode::kNotCoordinator ? ErrorCode::kCoordinatorNotAvailable : restated);
  }
  if (!is_sent_to_coordinator(api)) return kafka_error_of(code);
  const bool is_commit = api == KafkaApi::kOffsetCommit || api == KafkaApi::kTxnOffsetCommit;
  if (is_commit && code == ErrorCode::kMessageTooLarge) return kInvalidCommitOffsetSize;
  return kafka_error_of(as_error_of_version(restated, api, api_version));
}

}  // namespace oncelog
