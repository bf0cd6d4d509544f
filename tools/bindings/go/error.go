package oncelog

// #include <oncelog/c.h>
import "C"

import (
	"context"
	"errors"
	"fmt"
	"syscall"
)

// Code is the cause of an [Error]. Test for one with errors.Is.
type Code int32

// The causes of errors.
const (
	// An unexpected exception inside the library.
	ErrInternal Code = C.ONCELOG_ERR_INTERNAL
	// An allocation failed. After a call that modifies a store, restart the process.
	ErrNoMemory Code = C.ONCELOG_ERR_NO_MEMORY
	// A system call failed. After EMFILE, ENFILE or ENOMEM retry; otherwise reopen the log.
	ErrIO Code = C.ONCELOG_ERR_IO
	// The disk is full. Free space and retry.
	ErrDiskFull Code = C.ONCELOG_ERR_DISK_FULL
	// Stored data is corrupt or missing.
	ErrDamaged Code = C.ONCELOG_ERR_DAMAGED
	// A batch has an invalid size, magic byte, CRC or compression.
	ErrCorruptBatch Code = C.ONCELOG_ERR_CORRUPT_BATCH
	// A batch header or a record is malformed.
	ErrInvalidRecord Code = C.ONCELOG_ERR_INVALID_RECORD
	// A timestamp is outside the log's allowed range.
	ErrInvalidTimestamp Code = C.ONCELOG_ERR_INVALID_TIMESTAMP
	// A batch exceeds max.message.bytes or a decoding limit.
	ErrMessageTooLarge Code = C.ONCELOG_ERR_MESSAGE_TOO_LARGE
	// An append exceeds segment.bytes.
	ErrRecordListTooLarge Code = C.ONCELOG_ERR_RECORD_LIST_TOO_LARGE
	// A batch has a legacy format, or is transactional where that is not allowed.
	ErrUnsupportedFormat Code = C.ONCELOG_ERR_UNSUPPORTED_FORMAT
	// The codec is unknown or not allowed here.
	ErrUnsupportedCompression Code = C.ONCELOG_ERR_UNSUPPORTED_COMPRESSION
	// A batch is neither the producer's next one nor a duplicate.
	ErrOutOfOrderSequence Code = C.ONCELOG_ERR_OUT_OF_ORDER_SEQUENCE
	// The producer was replaced or its transaction timed out. Open a new one.
	ErrInvalidProducerEpoch Code = C.ONCELOG_ERR_INVALID_PRODUCER_EPOCH
	// The state of the transaction forbids the call.
	ErrInvalidTxnState Code = C.ONCELOG_ERR_INVALID_TXN_STATE
	// A transaction marker has an old coordinator epoch.
	ErrCoordinatorFenced Code = C.ONCELOG_ERR_COORDINATOR_FENCED
	// The offset is below the log start or past the log end, or a consumer lost records.
	ErrOffsetOutOfRange Code = C.ONCELOG_ERR_OFFSET_OUT_OF_RANGE
	// The offsets of a replica's append do not increase.
	ErrOffsetsOutOfOrder Code = C.ONCELOG_ERR_OFFSETS_OUT_OF_ORDER
	// A segment is missing. The error's offset is the next available one.
	ErrOffsetGap Code = C.ONCELOG_ERR_OFFSET_GAP
	// The leader epoch is older than the log's.
	ErrFencedLeaderEpoch Code = C.ONCELOG_ERR_FENCED_LEADER_EPOCH
	// The leader epoch is newer than the log's.
	ErrUnknownLeaderEpoch Code = C.ONCELOG_ERR_UNKNOWN_LEADER_EPOCH
	// The log's settings forbid the call.
	ErrPolicyViolation Code = C.ONCELOG_ERR_POLICY_VIOLATION
	// Another store or process uses the data directory.
	ErrLocked Code = C.ONCELOG_ERR_LOCKED
	// A queue is full or a conflicting operation is running. Retry.
	ErrBusy Code = C.ONCELOG_ERR_BUSY
	// The log or store is closed, deleted or was never opened.
	ErrNotOpen Code = C.ONCELOG_ERR_NOT_OPEN
	// There is no such log, file or assigned partition.
	ErrNotFound Code = C.ONCELOG_ERR_NOT_FOUND
	// The log is already open, or the file exists.
	ErrAlreadyExists Code = C.ONCELOG_ERR_ALREADY_EXISTS
	// An argument or setting is invalid. The message names it.
	ErrInvalidArgument Code = C.ONCELOG_ERR_INVALID_ARGUMENT
	// This platform or library does not support the call.
	ErrUnsupported Code = C.ONCELOG_ERR_UNSUPPORTED
	// A newer producer has the same transactional.id. Stop, or open a new producer.
	ErrProducerFenced Code = C.ONCELOG_ERR_PRODUCER_FENCED
	// The transactional id is unknown or has another producer id.
	ErrInvalidProducerIDMapping Code = C.ONCELOG_ERR_INVALID_PRODUCER_ID_MAPPING
	// The previous transaction is still completing. Retry.
	ErrConcurrentTransactions Code = C.ONCELOG_ERR_CONCURRENT_TRANSACTIONS
	// The partition is not in the transaction. Abort and retry.
	ErrTransactionAbortable Code = C.ONCELOG_ERR_TRANSACTION_ABORTABLE
	// transaction.timeout.ms exceeds the coordinator's maximum.
	ErrInvalidTransactionTimeout Code = C.ONCELOG_ERR_INVALID_TRANSACTION_TIMEOUT
	// The transactional id is unknown.
	ErrTransactionalIDNotFound Code = C.ONCELOG_ERR_TRANSACTIONAL_ID_NOT_FOUND
	// The coordinator is not ready yet. Retry.
	ErrCoordinatorLoading Code = C.ONCELOG_ERR_COORDINATOR_LOADING
	// The coordinator cannot write its state now. Retry.
	ErrCoordinatorNotAvailable Code = C.ONCELOG_ERR_COORDINATOR_NOT_AVAILABLE
	// The coordinator is closed, or its log has failed.
	ErrNotCoordinator Code = C.ONCELOG_ERR_NOT_COORDINATOR
	// An open transaction has offsets of the group. Open its producer first, or end it.
	ErrUnstableOffsetCommit Code = C.ONCELOG_ERR_UNSTABLE_OFFSET_COMMIT
	// The metadata of an offset exceeds offset.metadata.max.bytes.
	ErrOffsetMetadataTooLarge Code = C.ONCELOG_ERR_OFFSET_METADATA_TOO_LARGE
	// The log has resigned its leadership.
	ErrNotLeader Code = C.ONCELOG_ERR_NOT_LEADER
	// A request to the bucket failed, or the store has no bucket. Retry.
	ErrRemoteUnavailable Code = C.ONCELOG_ERR_REMOTE_UNAVAILABLE
	// An object in the bucket is missing or wrong, or its manifest contradicts the log.
	ErrRemoteCorrupt Code = C.ONCELOG_ERR_REMOTE_CORRUPT
	// A producer cannot write to __consumer_offsets or __transaction_state.
	ErrInvalidTopic Code = C.ONCELOG_ERR_INVALID_TOPIC
	// The transaction of a Produce request cannot be verified now. Retry.
	ErrNotEnoughReplicas Code = C.ONCELOG_ERR_NOT_ENOUGH_REPLICAS
	// The log does not end at the expected offset. The error's offset is its end, and the error's path its
	// [Log.Directory].
	ErrOffsetConflict Code = C.ONCELOG_ERR_OFFSET_CONFLICT
	// An atomic append is stored in all its logs or in none. Reopen the backend, then read to find out.
	ErrOutcomeUnknown Code = C.ONCELOG_ERR_OUTCOME_UNKNOWN
)

var codeNames = map[Code]string{
	ErrInternal:                  "internal error",
	ErrNoMemory:                  "out of memory",
	ErrIO:                        "I/O error",
	ErrDiskFull:                  "disk full",
	ErrDamaged:                   "corrupt data",
	ErrCorruptBatch:              "corrupt batch",
	ErrInvalidRecord:             "invalid record",
	ErrInvalidTimestamp:          "invalid timestamp",
	ErrMessageTooLarge:           "message too large",
	ErrRecordListTooLarge:        "record list too large",
	ErrUnsupportedFormat:         "unsupported format",
	ErrUnsupportedCompression:    "unsupported compression",
	ErrOutOfOrderSequence:        "out of order sequence",
	ErrInvalidProducerEpoch:      "invalid producer epoch",
	ErrInvalidTxnState:           "invalid transaction state",
	ErrCoordinatorFenced:         "coordinator fenced",
	ErrOffsetOutOfRange:          "offset out of range",
	ErrOffsetsOutOfOrder:         "offsets out of order",
	ErrOffsetGap:                 "offset gap",
	ErrFencedLeaderEpoch:         "fenced leader epoch",
	ErrUnknownLeaderEpoch:        "unknown leader epoch",
	ErrPolicyViolation:           "policy violation",
	ErrLocked:                    "locked",
	ErrBusy:                      "busy",
	ErrNotOpen:                   "not open",
	ErrNotFound:                  "not found",
	ErrAlreadyExists:             "already exists",
	ErrInvalidArgument:           "invalid argument",
	ErrUnsupported:               "unsupported",
	ErrProducerFenced:            "producer fenced",
	ErrInvalidProducerIDMapping:  "invalid producer id mapping",
	ErrConcurrentTransactions:    "concurrent transactions",
	ErrTransactionAbortable:      "transaction abortable",
	ErrInvalidTransactionTimeout: "invalid transaction timeout",
	ErrTransactionalIDNotFound:   "transactional id not found",
	ErrCoordinatorLoading:        "coordinator loading",
	ErrCoordinatorNotAvailable:   "coordinator not available",
	ErrNotCoordinator:            "not coordinator",
	ErrUnstableOffsetCommit:      "unstable offset commit",
	ErrOffsetMetadataTooLarge:    "offset metadata too large",
	ErrNotLeader:                 "not leader",
	ErrRemoteUnavailable:         "bucket unavailable",
	ErrRemoteCorrupt:             "corrupt data in the bucket",
	ErrInvalidTopic:              "invalid topic",
	ErrNotEnoughReplicas:         "not enough replicas",
	ErrOffsetConflict:            "offset conflict",
	ErrOutcomeUnknown:            "outcome unknown",
}

// Error returns the code's name, as in "oncelog: disk full".
func (c Code) Error() string {
	if name, found := codeNames[c]; found {
		return "oncelog: " + name
	}
	return fmt.Sprintf("oncelog: error code %d", int32(c))
}

// Error describes a failed call.
type Error struct {
	Code     Code
	Message  string        // one line with the cause and the values involved
	Errno    syscall.Errno // of a failed system call, or 0
	Offset   int64         // of the record, or -1; after a gap or data loss, where to resume; after a conflict, the end
	Path     string        // the file, directory or partition concerned, or ""
	Position int64         // in that file, or -1

	kafkaCode int16 // 0 unless the library made the error
}

// KafkaCode returns the closest error code of the Kafka protocol, whatever the request. It is 0 for nil,
// REQUEST_TIMED_OUT if a context has ended, and UNKNOWN_SERVER_ERROR for other packages' errors.
func KafkaCode(err error) int16 {
	const unknownServerError, notLeaderOrFollower, requestTimedOut, invalidRequest = -1, 6, 7, 42
	var failure *Error
	switch {
	case err == nil:
		return 0
	case errors.As(err, &failure) && failure.kafkaCode != 0:
		return failure.kafkaCode
	case errors.Is(err, ErrNotOpen):
		return notLeaderOrFollower
	case errors.Is(err, ErrInvalidArgument):
		return invalidRequest
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return requestTimedOut
	}
	return unknownServerError
}

// ResponseCode is like [KafkaCode], but returns the code that a client expects in the response to this
// request and version. A closing store is retriable in every coordinator request.
func ResponseCode(err error, apiKey, apiVersion int16) int16 {
	var failure *Error
	var code Code
	if errors.As(err, &failure) {
		code = failure.Code
	} else if !errors.As(err, &code) {
		return KafkaCode(err)
	}
	return int16(C.oncelog_response_error_of(C.int32_t(code), C.int16_t(apiKey), C.int16_t(apiVersion), 0))
}

func (e *Error) Error() string { return "oncelog: " + e.Message }

// Is reports whether target is the error's code.
func (e *Error) Is(target error) bool { return target == e.Code }

// Unwrap returns the errno, if there is one.
func (e *Error) Unwrap() error {
	if e.Errno == 0 {
		return nil
	}
	return e.Errno
}

func newError(code Code, format string, values ...any) error {
	return &Error{Code: code, Message: fmt.Sprintf(format, values...), Offset: -1, Position: -1}
}

func copyError(raw *C.oncelog_error) error {
	if raw == nil {
		return nil
	}
	return &Error{
		Code:     Code(C.oncelog_error_code(raw)),
		Message:  C.GoString(C.oncelog_error_message(raw)),
		Errno:    syscall.Errno(C.oncelog_error_errno(raw)),
		Offset:   int64(C.oncelog_error_offset(raw)),
		Path:     C.GoString(C.oncelog_error_path(raw)),
		Position: int64(C.oncelog_error_position(raw)),

		kafkaCode: int16(C.oncelog_error_kafka_code(raw)),
	}
}

// check converts and frees the result of a C function.
func check(raw *C.oncelog_error) error {
	if raw == nil {
		return nil
	}
	defer C.oncelog_error_free(raw)
	return copyError(raw)
}
