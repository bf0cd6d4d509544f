// Error, Status and Result: the return types of every fallible call.
//
// Invalid input and I/O failures return an Error. An internal bug fails an assertion, also in
// release builds. The API throws nothing but std::bad_alloc, and its headers compile with
// -fno-exceptions -fno-rtti.
//
// STABILITY  stable
#pragma once

#include <cstdint>
#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "oncelog/cxx20.h"

namespace oncelog {

/// The kind of an error. `kafka_error_of` maps it to the Kafka protocol, and `to_string` to the
/// name that tools print.
enum class ErrorCode : std::uint8_t {
  kIo,                      ///< a system call failed (see `sys_errno`), or the log is offline
  kDiskFull,                ///< ENOSPC, EDQUOT or EFBIG; appends resume when space is freed
  kDamaged,                 ///< durable data is corrupt or missing
  kCorruptBatch,            ///< a batch has an invalid size, magic, CRC or compression
  kInvalidRecord,           ///< header or record structure is wrong (Kafka: INVALID_RECORD)
  kInvalidTimestamp,        ///< a record's timestamp is outside the allowed range
  kMessageTooLarge,         ///< a batch exceeds max.message.bytes or a decoding limit
  kRecordListTooLarge,      ///< one append is larger than segment.bytes
  kUnsupportedFormat,       ///< legacy magic, an unknown version, or a segment that overflows
  kUnsupportedCompression,  ///< unknown codec, or one that is not allowed here
  kOutOfOrderSequence,      ///< a producer's sequence is not the next one
  kInvalidProducerEpoch,    ///< an older producer epoch: the caller is fenced
  kInvalidTxnState,         ///< missing verification, or a call that the state forbids
  kCoordinatorFenced,       ///< a marker of an older coordinator epoch
  kOffsetOutOfRange,        ///< below the log start or beyond the log end
  kOffsetsOutOfOrder,       ///< the offsets of a replica append do not increase
  kOffsetGap,               ///< a segment is missing; `offset` is the next available one
  kFencedLeaderEpoch,       ///< the request's leader epoch is older than the log's
  kUnknownLeaderEpoch,      ///< the request's leader epoch is newer than the log's
  kPolicyViolation,         ///< the log's configuration forbids the call
  kLocked,                  ///< another process or store holds the directory
  kBusy,                    ///< a full queue or a concurrent operation; retry
  kNotOpen,                 ///< closed, deleted or never opened
  kNotFound,                ///< no such log, file or directory
  kAlreadyExists,           ///< the log, file or directory already exists
  kInvalidArgument,         ///< the caller broke a documented precondition
  kUnsupported,             ///< not supported by this platform or implementation
  // Errors of the transaction coordinator and the offset store.
  kProducerFenced,             ///< a newer producer owns the transactional id
  kInvalidProducerIdMapping,   ///< the transactional id is not known, or has another producer id
  kConcurrentTransactions,     ///< the last transaction is not complete yet; try again
  kTransactionAbortable,       ///< the partition is not in the transaction; abort and retry
  kInvalidTransactionTimeout,  ///< outside the allowed range
  kTransactionalIdNotFound,    ///< the transactional id is unknown
  kCoordinatorLoading,         ///< not ready yet; try again
  kCoordinatorNotAvailable,    ///< its state cannot be written now; try again
  kNotCoordinator,             ///< the coordinator is closed, or its state log has failed
  kUnstableOffsetCommit,       ///< an open transaction has pending offsets
  kOffsetMetadataTooLarge,     ///< longer than offset.metadata.max.bytes
  // Errors of replication.
  kNotLeader,  ///< the log has resigned its leadership, or did not lead in the given epoch
  // Errors of tiered storage. They say nothing about the local files.
  kRemoteUnavailable,  ///< a request to the bucket failed, or there is no bucket; retry
  kRemoteCorrupt,      ///< an object is missing or wrong, or the manifest contradicts the log
  // Errors of producers.
  kInvalidTopic,  ///< a producer cannot write to an internal topic
  /// The response to a Produce request whose transaction cannot be verified now. Kafka uses this
  /// code because clients of every version retry it.
  kNotEnoughReplicas,
  // Errors of conditional and atomic appends.
  kOffsetConflict,  ///< the log does not end at the expected offset; `offset` is its end
  kOutcomeUnknown,  ///< an atomic append may be committed; reopen, then read to find out
};

/// The name that tools print: Kafka's where one exists, such as "OUT_OF_ORDER_SEQUENCE_NUMBER", and
/// otherwise oncelog's ("DAMAGED", "DISK_FULL", "LOCKED", "OFFSET_GAP", ...).
std::string_view to_string(ErrorCode code) noexcept;

/// The Kafka protocol error code. A storage error without a closer match is 56
/// (KAFKA_STORAGE_ERROR), and API misuse is 42 (INVALID_REQUEST).
std::int16_t kafka_error_of(ErrorCode code) noexcept;

/// Why a call failed and where. `path`, `position` and `offset` are set when they are known.
struct Error {
  /// Distinguishes failures that have the same code. Test this instead of the words of `message`.
  /// Later releases may add values.
  enum class Cause : std::uint8_t {
    kUnspecified,
    kUnknownVersion,     ///< a file or object has the format version of another release
    kOwnershipWait,      ///< a change to the bucket must wait for the heartbeat
    kBucketEndpoint,     ///< the setting remote.storage.endpoint is invalid
    kBucketRegion,       ///< the setting remote.storage.region is invalid
    kBucketCredentials,  ///< the setting remote.storage.credentials is invalid
  };

  ErrorCode code = ErrorCode::kIo;
  std::string message;         ///< one sentence without final period, in lower case
  int sys_errno = 0;           ///< errno of the OS, 0 when none
  std::string path;            ///< file or directory, empty when none
  std::int64_t position = -1;  ///< byte position in `path`, -1 when none
  std::int64_t offset = -1;    ///< record offset, -1 when none
  Cause cause = Cause::kUnspecified;

  Error&& at(std::string file) && {
    path = std::move(file);
    return std::move(*this);
  }
  Error&& at(std::string file, std::int64_t byte_position) && {
    path = std::move(file);
    position = byte_position;
    return std::move(*this);
  }
  Error&& with_offset(std::int64_t record_offset) && {
    offset = record_offset;
    return std::move(*this);
  }
  Error&& with_cause(Cause known_cause) && {
    cause = known_cause;
    return std::move(*this);
  }
  /// Keeps the cause of `source` in a new error that restates it or adds context to it.
  Error&& with_cause_of(const Error& source) && {
    cause = source.cause;
    return std::move(*this);
  }
};

/// Formats the message and any path, position, offset and errno as one line.
std::string to_string(const Error& error);

inline Error make_error(ErrorCode code, std::string message) {
  return Error{code, std::move(message), 0, {}, -1, -1, Error::Cause::kUnspecified};
}

/// The error storage of Status and Result: one pointer, null on success. This keeps success cheap
/// and lets an error propagate without being copied.
class [[nodiscard]] Failure {
 public:
  Failure() = default;
  explicit Failure(Error&& error) : error_(keep(std::move(error))) {}
  Failure(const Failure& other) : error_(other ? copy(*other.error_) : nullptr) {}
  Failure(Failure&& other) noexcept : error_(std::exchange(other.error_, nullptr)) {}
  Failure& operator=(const Failure& other) { return *this = Failure(other); }
  Failure& operator=(Failure&& other) noexcept {
    std::swap(error_, other.error_);
    return *this;
  }
  ~Failure() {
    if (error_ != nullptr) drop(error_);
  }
  explicit operator bool() const noexcept { return error_ != nullptr; }
  /// Aborts if there is no error.
  Error& operator*() const {
    if (error_ == nullptr) abort_on_misuse();
    return *error_;
  }
  /// Reports access to a missing value or error on stderr, with the error if any, and aborts.
  [[noreturn]] void abort_on_misuse() const noexcept;

 private:
  static Error* keep(Error&& error);
  static Error* copy(const Error& error);
  static void drop(Error* error) noexcept;
  Error* error_ = nullptr;
};

/// Success, or an Error.
class [[nodiscard]] Status {
 public:
  Status() = default;
  // NOLINTNEXTLINE(google-explicit-constructor): allows `return Error{...}`.
  Status(Error error) : failure_(std::move(error)) {}
  // NOLINTNEXTLINE(google-explicit-constructor): ONCELOG_TRY returns a Failure.
  Status(Failure failure) noexcept : failure_(std::move(failure)) {}
  bool ok() const noexcept { return !failure_; }
  /// REQUIRES: !ok()
  const Error& error() const& { return *failure_; }
  Error error() && { return std::move(*failure_); }
  Failure failure() && noexcept { return std::move(failure_); }

 private:
  Failure failure_;
};

/// A value, or an Error.
template <class T>
class [[nodiscard]] Result {
 public:
  // NOLINTBEGIN(google-explicit-constructor): as above.
  Result(T value) : value_(std::move(value)) {}
  Result(Error error) : failure_(std::move(error)) {}
  Result(Failure failure) noexcept : failure_(std::move(failure)) {}
  // NOLINTEND(google-explicit-constructor)
  bool ok() const noexcept { return value_.has_value(); }
  /// REQUIRES: ok(). Otherwise prints the error to stderr and aborts.
  const T& value() const& { return present(value_); }
  T& value() & { return present(value_); }
  T value() && { return std::move(present(value_)); }
  const T& operator*() const& { return value(); }
  T& operator*() & { return value(); }
  const T* operator->() const { return &value(); }
  T* operator->() { return &value(); }
  /// REQUIRES: !ok()
  const Error& error() const& { return *failure_; }
  Error error() && { return std::move(*failure_); }
  Failure failure() && noexcept { return std::move(failure_); }
  Status status() const { return Status(failure_); }

 private:
  /// Returns the value, or aborts if there is none.
  template <class Optional>
  auto& present(Optional& value) const {
    if (!value.has_value()) failure_.abort_on_misuse();
    return *value;
  }
  std::optional<T> value_;
  Failure failure_;
};

}  // namespace oncelog

#define ONCELOG_CONCAT_INNER(a, b) a##b
#define ONCELOG_CONCAT(a, b) ONCELOG_CONCAT_INNER(a, b)

/// Returns the error of `expr` (a Status or Result) to the caller, if it has one.
#define ONCELOG_TRY(expr)                                                                      \
  do {                                                                                         \
    if (auto oncelog_try = (expr); !oncelog_try.ok()) return std::move(oncelog_try).failure(); \
  } while (false)

/// Declares `decl` from the value of `expr`, or returns its error to the caller.
#define ONCELOG_TRY_ASSIGN(decl, expr) \
  ONCELOG_TRY_ASSIGN_IMPL(ONCELOG_CONCAT(oncelog_result_, __LINE__), decl, expr)
#define ONCELOG_TRY_ASSIGN_IMPL(tmp, decl, expr)  \
  auto tmp = (expr);                              \
  if (!tmp.ok()) return std::move(tmp).failure(); \
  decl = std::move(tmp).value()
