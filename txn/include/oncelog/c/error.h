// C API: errors, and the callbacks that receive them.
// oncelog/c.h includes this file and gives the rules that all functions follow.
#pragma once

// NOLINTBEGIN(modernize-*,readability-identifier-naming): this is C.
#include "oncelog/c/types.h"

#ifdef __cplusplus
extern "C" {
#endif

/// Error codes, described in oncelog::ErrorCode. Later releases can add codes.
enum {
  ONCELOG_ERR_INTERNAL = -2,   ///< an unexpected C++ exception
  ONCELOG_ERR_NO_MEMORY = -1,  ///< an allocation failed; see docs/c-api.md#errors
  ONCELOG_OK = 0,
  ONCELOG_ERR_IO = 1,
  ONCELOG_ERR_DISK_FULL = 2,
  ONCELOG_ERR_DAMAGED = 3,
  ONCELOG_ERR_CORRUPT_BATCH = 4,
  ONCELOG_ERR_INVALID_RECORD = 5,
  ONCELOG_ERR_INVALID_TIMESTAMP = 6,
  ONCELOG_ERR_MESSAGE_TOO_LARGE = 7,
  ONCELOG_ERR_RECORD_LIST_TOO_LARGE = 8,
  ONCELOG_ERR_UNSUPPORTED_FORMAT = 9,
  ONCELOG_ERR_UNSUPPORTED_COMPRESSION = 10,
  ONCELOG_ERR_OUT_OF_ORDER_SEQUENCE = 11,
  ONCELOG_ERR_INVALID_PRODUCER_EPOCH = 12,
  ONCELOG_ERR_INVALID_TXN_STATE = 13,
  ONCELOG_ERR_COORDINATOR_FENCED = 14,
  ONCELOG_ERR_OFFSET_OUT_OF_RANGE = 15,
  ONCELOG_ERR_OFFSETS_OUT_OF_ORDER = 16,
  ONCELOG_ERR_OFFSET_GAP = 17,
  ONCELOG_ERR_FENCED_LEADER_EPOCH = 18,
  ONCELOG_ERR_UNKNOWN_LEADER_EPOCH = 19,
  ONCELOG_ERR_POLICY_VIOLATION = 20,
  ONCELOG_ERR_LOCKED = 21,
  ONCELOG_ERR_BUSY = 22,
  ONCELOG_ERR_NOT_OPEN = 23,
  ONCELOG_ERR_NOT_FOUND = 24,
  ONCELOG_ERR_ALREADY_EXISTS = 25,
  ONCELOG_ERR_INVALID_ARGUMENT = 26,
  ONCELOG_ERR_UNSUPPORTED = 27,
  ONCELOG_ERR_PRODUCER_FENCED = 28,
  ONCELOG_ERR_INVALID_PRODUCER_ID_MAPPING = 29,
  ONCELOG_ERR_CONCURRENT_TRANSACTIONS = 30,
  ONCELOG_ERR_TRANSACTION_ABORTABLE = 31,
  ONCELOG_ERR_INVALID_TRANSACTION_TIMEOUT = 32,
  ONCELOG_ERR_TRANSACTIONAL_ID_NOT_FOUND = 33,
  ONCELOG_ERR_COORDINATOR_LOADING = 34,
  ONCELOG_ERR_COORDINATOR_NOT_AVAILABLE = 35,
  ONCELOG_ERR_NOT_COORDINATOR = 36,
  ONCELOG_ERR_UNSTABLE_OFFSET_COMMIT = 37,
  ONCELOG_ERR_OFFSET_METADATA_TOO_LARGE = 38,
};

/// The cause of a failure. Immutable. The accessors accept NULL, which stands for success, and
/// their strings are valid as long as the error.
typedef struct oncelog_error oncelog_error;

/// One of the error codes.
int32_t oncelog_error_code(const oncelog_error* error);
/// The closest error code of the Kafka protocol.
int32_t oncelog_error_kafka_code(const oncelog_error* error);
/// One line with the cause and any path, position, offset and errno. Never NULL.
const char* oncelog_error_message(const oncelog_error* error);
/// The errno of a failed system call, or 0.
int32_t oncelog_error_errno(const oncelog_error* error);
/// The record offset, or -1. With ONCELOG_ERR_OFFSET_GAP, the next available offset.
int64_t oncelog_error_offset(const oncelog_error* error);
/// The file or directory that the error is about, or "". Never NULL.
const char* oncelog_error_path(const oncelog_error* error);
/// The byte position in that file, or -1.
int64_t oncelog_error_position(const oncelog_error* error);
void oncelog_error_free(oncelog_error* error);

/// Reports a completion. `error` is NULL on success.
typedef void (*oncelog_status_callback)(void* context, const oncelog_error* error);
/// Reports an offset or a guard. With an error, `value` is -1.
typedef void (*oncelog_value_callback)(void* context, const oncelog_error* error, int64_t value);

#ifdef __cplusplus
}
#endif
// NOLINTEND(modernize-*,readability-identifier-naming)
