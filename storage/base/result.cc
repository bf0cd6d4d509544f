// Names of error codes, their Kafka numbers, and the one-line form of an Error.
#include "oncelog/result.h"

#include <array>
#include <cstdio>
#include <cstdlib>

#include "storage/base/assert.h"
#include "storage/base/errno_text.h"

namespace oncelog {
namespace {

struct CodeRow {
  ErrorCode code;
  std::string_view name;
  std::int16_t kafka;  // Kafka protocol guide, "Error codes"
};

constexpr std::array<CodeRow, 45> kCodes{{
    {ErrorCode::kIo, "KAFKA_STORAGE_ERROR", 56},
    {ErrorCode::kDiskFull, "DISK_FULL", 56},
    {ErrorCode::kDamaged, "DAMAGED", 56},
    {ErrorCode::kCorruptBatch, "CORRUPT_MESSAGE", 2},
    {ErrorCode::kInvalidRecord, "INVALID_RECORD", 87},
    {ErrorCode::kInvalidTimestamp, "INVALID_TIMESTAMP", 32},
    {ErrorCode::kMessageTooLarge, "MESSAGE_TOO_LARGE", 10},
    {ErrorCode::kRecordListTooLarge, "RECORD_LIST_TOO_LARGE", 18},
    {ErrorCode::kUnsupportedFormat, "UNSUPPORTED_FOR_MESSAGE_FORMAT", 43},
    {ErrorCode::kUnsupportedCompression, "UNSUPPORTED_COMPRESSION_TYPE", 76},
    {ErrorCode::kOutOfOrderSequence, "OUT_OF_ORDER_SEQUENCE_NUMBER", 45},
    {ErrorCode::kInvalidProducerEpoch, "INVALID_PRODUCER_EPOCH", 47},
    {ErrorCode::kInvalidTxnState, "INVALID_TXN_STATE", 48},
    {ErrorCode::kCoordinatorFenced, "TRANSACTION_COORDINATOR_FENCED", 52},
    {ErrorCode::kOffsetOutOfRange, "OFFSET_OUT_OF_RANGE", 1},
    {ErrorCode::kOffsetsOutOfOrder, "OFFSETS_OUT_OF_ORDER", 87},
    {ErrorCode::kOffsetGap, "OFFSET_GAP", 56},
    {ErrorCode::kFencedLeaderEpoch, "FENCED_LEADER_EPOCH", 74},
    {ErrorCode::kUnknownLeaderEpoch, "UNKNOWN_LEADER_EPOCH", 75},
    {ErrorCode::kPolicyViolation, "POLICY_VIOLATION", 44},
    {ErrorCode::kLocked, "LOCKED", 56},
    {ErrorCode::kBusy, "BUSY", 7},
    {ErrorCode::kNotOpen, "NOT_OPEN", 6},
    {ErrorCode::kNotFound, "UNKNOWN_TOPIC_OR_PARTITION", 3},
    {ErrorCode::kAlreadyExists, "TOPIC_ALREADY_EXISTS", 36},
    {ErrorCode::kInvalidArgument, "INVALID_REQUEST", 42},
    {ErrorCode::kUnsupported, "UNSUPPORTED", 35},
    {ErrorCode::kProducerFenced, "PRODUCER_FENCED", 90},
    {ErrorCode::kInvalidProducerIdMapping, "INVALID_PRODUCER_ID_MAPPING", 49},
    {ErrorCode::kConcurrentTransactions, "CONCURRENT_TRANSACTIONS", 51},
    {ErrorCode::kTransactionAbortable, "TRANSACTION_ABORTABLE", 120},
    {ErrorCode::kInvalidTransactionTimeout, "INVALID_TRANSACTION_TIMEOUT", 50},
    {ErrorCode::kTransactionalIdNotFound, "TRANSACTIONAL_ID_NOT_FOUND", 105},
    {ErrorCode::kCoordinatorLoading, "COORDINATOR_LOAD_IN_PROGRESS", 14},
    {ErrorCode::kCoordinatorNotAvailable, "COORDINATOR_NOT_AVAILABLE", 15},
    {ErrorCode::kNotCoordinator, "NOT_COORDINATOR", 16},
    {ErrorCode::kUnstableOffsetCommit, "UNSTABLE_OFFSET_COMMIT", 88},
    {ErrorCode::kOffsetMetadataTooLarge, "OFFSET_METADATA_TOO_LARGE", 12},
    {ErrorCode::kNotLeader, "NOT_LEADER_OR_FOLLOWER", 6},
    {ErrorCode::kRemoteUnavailable, "REMOTE_UNAVAILABLE", 56},
    {ErrorCode::kRemoteCorrupt, "REMOTE_CORRUPT", 56},
    {ErrorCode::kInvalidTopic, "INVALID_TOPIC_EXCEPTION", 17},
    {ErrorCode::kNotEnoughReplicas, "NOT_ENOUGH_REPLICAS", 19},
    {ErrorCode::kOffsetConflict, "OFFSET_CONFLICT", 87},
    {ErrorCode::kOutcomeUnknown, "OUTCOME_UNKNOWN", 56},
}};

constexpr bool rows_are_in_enum_order() {
  for (std::size_t i = 0; i < kCodes.size(); ++i) {
    if (static_cast<std::size_t>(kCodes[i].code) != i) return false;
  }
  return static_cast<std::size_t>(ErrorCode::kOutcomeUnknown) + 1 == kCodes.size();
}
static_assert(rows_are_in_enum_order());

const CodeRow& row_of(ErrorCode code) noexcept {
  const auto index = static_cast<std::size_t>(code);
  ONCELOG_ASSERT(index < kCodes.size());
  return kCodes[index];
}

}  // namespace

std::string_view to_string(ErrorCode code) noexcept {
  return row_of(code).name;
}

std::int16_t kafka_error_of(ErrorCode code) noexcept {
  return row_of(code).kafka;
}

Error* Failure::keep(Error&& error) {
  return new Error(std::move(error));
}
Error* Failure::copy(const Error& error) {
  return new Error(error);
}
void Failure::drop(Error* error) noexcept {
  delete error;
}

void Failure::abort_on_misuse() const noexcept {
  if (error_ == nullptr) {
    std::fputs("oncelog: accessed the error of a successful result, or a moved-from result\n",
               stderr);
  } else {
    std::fprintf(stderr, "oncelog: accessed the value of a failed Result: %s: %s\n",
                 std::string(to_string(error_->code)).c_str(), to_string(*error_).c_str());
  }
  std::abort();
}

std::string to_string(const Error& error) {
  std::string out;
  if (!error.path.empty()) out += error.path + ": ";
  out += error.message.empty() ? std::string(to_string(error.code)) : error.message;
  if (error.position >= 0) out += ", byte " + std::to_string(error.position);
  if (error.offset >= 0) out += ", offset " + std::to_string(error.offset);
  if (error.sys_errno != 0) out += " (" + errno_text(error.sys_errno) + ")";
  return out;
}

}  // namespace oncelog
