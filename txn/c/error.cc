// Converts errors and exceptions to C errors.
#include "txn/c/error.h"

#include <cerrno>
#include <exception>
#include <new>

#include "oncelog/response_error.h"

namespace oncelog::c {
namespace {

oncelog_error* no_memory() noexcept {
  // The message fits the string's inline storage.
  static oncelog_error error{
      .code = ONCELOG_ERR_NO_MEMORY, .sys_errno = ENOMEM, .message = "out of memory"};
  return &error;
}

oncelog_error* internal_error(const char* what) noexcept {
  try {
    return new oncelog_error{.message = std::string("unexpected exception: ").append(what)};
  } catch (const std::bad_alloc&) {
    return no_memory();
  }
}

/// A switch, so that a new ErrorCode does not compile until it has a C constant.
// NOLINTNEXTLINE(readability-function-size): one case per code.
std::int32_t c_code_of(ErrorCode code) {
  switch (code) {
    case ErrorCode::kIo:
      return ONCELOG_ERR_IO;
    case ErrorCode::kDiskFull:
      return ONCELOG_ERR_DISK_FULL;
    case ErrorCode::kDamaged:
      return ONCELOG_ERR_DAMAGED;
    case ErrorCode::kCorruptBatch:
      return ONCELOG_ERR_CORRUPT_BATCH;
    case ErrorCode::kInvalidRecord:
      return ONCELOG_ERR_INVALID_RECORD;
    case ErrorCode::kInvalidTimestamp:
      return ONCELOG_ERR_INVALID_TIMESTAMP;
    case ErrorCode::kMessageTooLarge:
      return ONCELOG_ERR_MESSAGE_TOO_LARGE;
    case ErrorCode::kRecordListTooLarge:
      return ONCELOG_ERR_RECORD_LIST_TOO_LARGE;
    case ErrorCode::kUnsupportedFormat:
      return ONCELOG_ERR_UNSUPPORTED_FORMAT;
    case ErrorCode::kUnsupportedCompression:
      return ONCELOG_ERR_UNSUPPORTED_COMPRESSION;
    case ErrorCode::kOutOfOrderSequence:
      return ONCELOG_ERR_OUT_OF_ORDER_SEQUENCE;
    case ErrorCode::kInvalidProducerEpoch:
      return ONCELOG_ERR_INVALID_PRODUCER_EPOCH;
    case ErrorCode::kInvalidTxnState:
      return ONCELOG_ERR_INVALID_TXN_STATE;
    case ErrorCode::kCoordinatorFenced:
      return ONCELOG_ERR_COORDINATOR_FENCED;
    case ErrorCode::kOffsetOutOfRange:
      return ONCELOG_ERR_OFFSET_OUT_OF_RANGE;
    case ErrorCode::kOffsetsOutOfOrder:
      return ONCELOG_ERR_OFFSETS_OUT_OF_ORDER;
    case ErrorCode::kOffsetGap:
      return ONCELOG_ERR_OFFSET_GAP;
    case ErrorCode::kFencedLeaderEpoch:
      return ONCELOG_ERR_FENCED_LEADER_EPOCH;
    case ErrorCode::kUnknownLeaderEpoch:
      return ONCELOG_ERR_UNKNOWN_LEADER_EPOCH;
    case ErrorCode::kPolicyViolation:
      return ONCELOG_ERR_POLICY_VIOLATION;
    case ErrorCode::kLocked:
      return ONCELOG_ERR_LOCKED;
    case ErrorCode::kBusy:
      return ONCELOG_ERR_BUSY;
    case ErrorCode::kNotOpen:
      return ONCELOG_ERR_NOT_OPEN;
    case ErrorCode::kNotFound:
      return ONCELOG_ERR_NOT_FOUND;
    case ErrorCode::kAlreadyExists:
      return ONCELOG_ERR_ALREADY_EXISTS;
    case ErrorCode::kInvalidArgument:
      return ONCELOG_ERR_INVALID_ARGUMENT;
    case ErrorCode::kUnsupported:
      return ONCELOG_ERR_UNSUPPORTED;
    case ErrorCode::kProducerFenced:
      return ONCELOG_ERR_PRODUCER_FENCED;
    case ErrorCode::kInvalidProducerIdMapping:
      return ONCELOG_ERR_INVALID_PRODUCER_ID_MAPPING;
    case ErrorCode::kConcurrentTransactions:
      return ONCELOG_ERR_CONCURRENT_TRANSACTIONS;
    case ErrorCode::kTransactionAbortable:
      return ONCELOG_ERR_TRANSACTION_ABORTABLE;
    case ErrorCode::kInvalidTransactionTimeout:
      return ONCELOG_ERR_INVALID_TRANSACTION_TIMEOUT;
    case ErrorCode::kTransactionalIdNotFound:
      return ONCELOG_ERR_TRANSACTIONAL_ID_NOT_FOUND;
    case ErrorCode::kCoordinatorLoading:
      return ONCELOG_ERR_COORDINATOR_LOADING;
    case ErrorCode::kCoordinatorNotAvailable:
      return ONCELOG_ERR_COORDINATOR_NOT_AVAILABLE;
    case ErrorCode::kNotCoordinator:
      return ONCELOG_ERR_NOT_COORDINATOR;
    case ErrorCode::kUnstableOffsetCommit:
      return ONCELOG_ERR_UNSTABLE_OFFSET_COMMIT;
    case ErrorCode::kOffsetMetadataTooLarge:
      return ONCELOG_ERR_OFFSET_METADATA_TOO_LARGE;
    case ErrorCode::kNotLeader:
      return ONCELOG_ERR_NOT_LEADER;
    case ErrorCode::kRemoteUnavailable:
      return ONCELOG_ERR_REMOTE_UNAVAILABLE;
    case ErrorCode::kRemoteCorrupt:
      return ONCELOG_ERR_REMOTE_CORRUPT;
    case ErrorCode::kInvalidTopic:
      return ONCELOG_ERR_INVALID_TOPIC;
    case ErrorCode::kNotEnoughReplicas:
      return ONCELOG_ERR_NOT_ENOUGH_REPLICAS;
    case ErrorCode::kOffsetConflict:
      return ONCELOG_ERR_OFFSET_CONFLICT;
    case ErrorCode::kOutcomeUnknown:
      return ONCELOG_ERR_OUTCOME_UNKNOWN;
  }
  return ONCELOG_ERR_INTERNAL;
}

}  // namespace

oncelog_error* export_error(const Error& error) noexcept {
  try {
    return new oncelog_error{c_code_of(error.code), kafka_error_of(error.code), error.sys_errno,
                             error.offset,          to_string(error),           error.path,
                             error.position};
  } catch (...) {
    return export_exception();
  }
}

oncelog_error* export_exception() noexcept {
  try {
    throw;
  } catch (const std::bad_alloc&) {
    return no_memory();
  } catch (const std::exception& exception) {
    return internal_error(exception.what());
  } catch (...) {
    return internal_error("unknown type");
  }
}

extern "C" {

int32_t oncelog_error_code(const oncelog_error* error) {
  return error != nullptr ? error->code : ONCELOG_OK;
}

int32_t oncelog_error_kafka_code(const oncelog_error* error) {
  return error != nullptr ? error->kafka_code : 0;
}

int32_t oncelog_response_error_of(int32_t code, int16_t api_key, int16_t api_version,
                                  int32_t is_replicated) {
  for (int i = 0; i <= static_cast<int>(oncelog::ErrorCode::kOutcomeUnknown); ++i) {
    const auto known = static_cast<oncelog::ErrorCode>(i);
    if (oncelog::c::c_code_of(known) != code) continue;
    return response_error_of(known, static_cast<oncelog::KafkaApi>(api_key), api_version,
                             is_replicated != 0);
  }
  return code == ONCELOG_OK ? 0 : -1;
}

const char* oncelog_error_message(const oncelog_error* error) {
  return error != nullptr ? error->message.c_str() : "";
}

int32_t oncelog_error_errno(const oncelog_error* error) {
  return error != nullptr ? error->sys_errno : 0;
}

int64_t oncelog_error_offset(const oncelog_error* error) {
  return error != nullptr ? error->offset : -1;
}

const char* oncelog_error_path(const oncelog_error* error) {
  return error != nullptr ? error->path.c_str() : "";
}

int64_t oncelog_error_position(const oncelog_error* error) {
  return error != nullptr ? error->position : -1;
}

void oncelog_error_free(oncelog_error* error) {
  if (error != no_memory()) delete error;
}

}  // extern "C"
}  // namespace oncelog::c
