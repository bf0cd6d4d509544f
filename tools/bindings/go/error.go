package oncelog

// #include <oncelog/c.h>
import "C"

import (
	"fmt"
	"syscall"
)

// Code is the cause of an [Error]. Test for one with errors.Is.
type Code int32

// The codes are described in oncelog/result.h.
const (
	ErrInternal                  Code = C.ONCELOG_ERR_INTERNAL
	ErrNoMemory                  Code = C.ONCELOG_ERR_NO_MEMORY
	ErrIO                        Code = C.ONCELOG_ERR_IO
	ErrDiskFull                  Code = C.ONCELOG_ERR_DISK_FULL
	ErrDamaged                   Code = C.ONCELOG_ERR_DAMAGED
	ErrCorruptBatch              Code = C.ONCELOG_ERR_CORRUPT_BATCH
	ErrInvalidRecord             Code = C.ONCELOG_ERR_INVALID_RECORD
	ErrInvalidTimestamp          Code = C.ONCELOG_ERR_INVALID_TIMESTAMP
	ErrMessageTooLarge           Code = C.ONCELOG_ERR_MESSAGE_TOO_LARGE
	ErrRecordListTooLarge        Code = C.ONCELOG_ERR_RECORD_LIST_TOO_LARGE
	ErrUnsupportedFormat         Code = C.ONCELOG_ERR_UNSUPPORTED_FORMAT
	ErrUnsupportedCompression    Code = C.ONCELOG_ERR_UNSUPPORTED_COMPRESSION
	ErrOutOfOrderSequence        Code = C.ONCELOG_ERR_OUT_OF_ORDER_SEQUENCE
	ErrInvalidProducerEpoch      Code = C.ONCELOG_ERR_INVALID_PRODUCER_EPOCH
	ErrInvalidTxnState           Code = C.ONCELOG_ERR_INVALID_TXN_STATE
	ErrCoordinatorFenced         Code = C.ONCELOG_ERR_COORDINATOR_FENCED
	ErrOffsetOutOfRange          Code = C.ONCELOG_ERR_OFFSET_OUT_OF_RANGE
	ErrOffsetsOutOfOrder         Code = C.ONCELOG_ERR_OFFSETS_OUT_OF_ORDER
	ErrOffsetGap                 Code = C.ONCELOG_ERR_OFFSET_GAP
	ErrFencedLeaderEpoch         Code = C.ONCELOG_ERR_FENCED_LEADER_EPOCH
	ErrUnknownLeaderEpoch        Code = C.ONCELOG_ERR_UNKNOWN_LEADER_EPOCH
	ErrPolicyViolation           Code = C.ONCELOG_ERR_POLICY_VIOLATION
	ErrLocked                    Code = C.ONCELOG_ERR_LOCKED
	ErrBusy                      Code = C.ONCELOG_ERR_BUSY
	ErrNotOpen                   Code = C.ONCELOG_ERR_NOT_OPEN
	ErrNotFound                  Code = C.ONCELOG_ERR_NOT_FOUND
	ErrAlreadyExists             Code = C.ONCELOG_ERR_ALREADY_EXISTS
	ErrInvalidArgument           Code = C.ONCELOG_ERR_INVALID_ARGUMENT
	ErrUnsupported               Code = C.ONCELOG_ERR_UNSUPPORTED
	ErrProducerFenced            Code = C.ONCELOG_ERR_PRODUCER_FENCED
	ErrInvalidProducerIDMapping  Code = C.ONCELOG_ERR_INVALID_PRODUCER_ID_MAPPING
	ErrConcurrentTransactions    Code = C.ONCELOG_ERR_CONCURRENT_TRANSACTIONS
	ErrTransactionAbortable      Code = C.ONCELOG_ERR_TRANSACTION_ABORTABLE
	ErrInvalidTransactionTimeout Code = C.ONCELOG_ERR_INVALID_TRANSACTION_TIMEOUT
	ErrTransactionalIDNotFound   Code = C.ONCELOG_ERR_TRANSACTIONAL_ID_NOT_FOUND
	ErrCoordinatorLoading        Code = C.ONCELOG_ERR_COORDINATOR_LOADING
	ErrCoordinatorNotAvailable   Code = C.ONCELOG_ERR_COORDINATOR_NOT_AVAILABLE
	ErrNotCoordinator            Code = C.ONCELOG_ERR_NOT_COORDINATOR
	ErrUnstableOffsetCommit      Code = C.ONCELOG_ERR_UNSTABLE_OFFSET_COMMIT
	ErrOffsetMetadataTooLarge    Code = C.ONCELOG_ERR_OFFSET_METADATA_TOO_LARGE
	ErrNotLeader                 Code = C.ONCELOG_ERR_NOT_LEADER
)

func (c Code) Error() string { return fmt.Sprintf("oncelog: error code %d", int32(c)) }

// Error describes a failed call.
type Error struct {
	Code     Code
	Message  string        // one line with the cause and the values involved
	Errno    syscall.Errno // of a failed system call, or 0
	Offset   int64         // of the record, or -1; after a gap or data loss, where to resume
	Path     string        // the file, directory or partition concerned, or ""
	Position int64         // in that file, or -1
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
