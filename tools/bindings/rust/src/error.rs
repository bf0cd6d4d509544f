//! Errors of the library.

use crate::{ffi, handle::owned_string};
use std::{fmt, io};

/// The result of a call.
pub type Result<T> = std::result::Result<T, Error>;

macro_rules! error_kinds {
    ($($(#[$doc:meta])+ $name:ident = $code:literal,)*) => {
        /// The cause of an [`Error`].
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
        #[non_exhaustive]
        pub enum ErrorKind {
            $($(#[$doc])+ $name,)*
            /// A code of a newer library.
            Other(i32),
        }

        fn code_of(kind: ErrorKind) -> i32 {
            match kind {
                $(ErrorKind::$name => $code,)*
                ErrorKind::Other(code) => code,
            }
        }

        fn kind_of(code: i32) -> ErrorKind {
            match code {
                $($code => ErrorKind::$name,)*
                _ => ErrorKind::Other(code),
            }
        }
    };
}

error_kinds! {
    /// An unexpected exception inside the library.
    Internal = -2,
    /// An allocation failed. After a call that modifies a store, restart the process.
    NoMemory = -1,
    /// A system call failed. After EMFILE, ENFILE or ENOMEM retry; otherwise reopen the log.
    Io = 1,
    /// The disk is full. Free space and retry.
    DiskFull = 2,
    /// Stored data is corrupt or missing.
    Damaged = 3,
    /// A batch has an invalid size, magic byte, CRC or compression.
    CorruptBatch = 4,
    /// A batch header or a record is malformed.
    InvalidRecord = 5,
    /// A timestamp is outside the log's allowed range.
    InvalidTimestamp = 6,
    /// A batch exceeds max.message.bytes or a decoding limit.
    MessageTooLarge = 7,
    /// An append exceeds segment.bytes.
    RecordListTooLarge = 8,
    /// A batch has a legacy format, or is transactional where that is not allowed.
    UnsupportedFormat = 9,
    /// The codec is unknown or not allowed here.
    UnsupportedCompression = 10,
    /// A batch is neither the producer's next one nor a duplicate.
    OutOfOrderSequence = 11,
    /// The producer was replaced or its transaction timed out. Open a new one.
    InvalidProducerEpoch = 12,
    /// The state of the transaction forbids the call.
    InvalidTxnState = 13,
    /// A transaction marker has an old coordinator epoch.
    CoordinatorFenced = 14,
    /// The offset is below the log start or past the log end, or a consumer lost records.
    OffsetOutOfRange = 15,
    /// The offsets of a replica's append do not increase.
    OffsetsOutOfOrder = 16,
    /// A segment is missing. The error's offset is the next available one.
    OffsetGap = 17,
    /// The leader epoch is older than the log's.
    FencedLeaderEpoch = 18,
    /// The leader epoch is newer than the log's.
    UnknownLeaderEpoch = 19,
    /// The log's settings forbid the call.
    PolicyViolation = 20,
    /// Another store or process uses the data directory.
    Locked = 21,
    /// A queue is full or a conflicting operation is running. Retry.
    Busy = 22,
    /// The log or store is closed, deleted or was never opened.
    NotOpen = 23,
    /// There is no such log, file or assigned partition.
    NotFound = 24,
    /// The log is already open, or the file exists.
    AlreadyExists = 25,
    /// An argument or setting is invalid. The message names it.
    InvalidArgument = 26,
    /// This platform or library does not support the call.
    Unsupported = 27,
    /// A newer producer has the same transactional.id. Stop, or open a new producer.
    ProducerFenced = 28,
    /// The transactional id is unknown or has another producer id.
    InvalidProducerIdMapping = 29,
    /// The previous transaction is still completing. Retry.
    ConcurrentTransactions = 30,
    /// The partition is not in the transaction. Abort and retry.
    TransactionAbortable = 31,
    /// transaction.timeout.ms exceeds the coordinator's maximum.
    InvalidTransactionTimeout = 32,
    /// The transactional id is unknown.
    TransactionalIdNotFound = 33,
    /// The coordinator is not ready yet. Retry.
    CoordinatorLoading = 34,
    /// The coordinator cannot write its state now. Retry.
    CoordinatorNotAvailable = 35,
    /// The coordinator is closed, or its log has failed.
    NotCoordinator = 36,
    /// An open transaction has offsets of the group. Open its producer first, or end it.
    UnstableOffsetCommit = 37,
    /// The metadata of an offset exceeds offset.metadata.max.bytes.
    OffsetMetadataTooLarge = 38,
    /// The log has resigned its leadership.
    NotLeader = 39,
    /// A request to the bucket failed, or the store has no bucket. Retry.
    RemoteUnavailable = 40,
    /// An object in the bucket is missing or wrong, or its manifest contradicts the log.
    RemoteCorrupt = 41,
    /// A producer cannot write to `__consumer_offsets` or `__transaction_state`.
    InvalidTopic = 42,
    /// The transaction of a Produce request cannot be verified now. Retry.
    NotEnoughReplicas = 43,
    /// The log does not end at the expected offset. The error's offset is its end, and the error's
    /// path its [`directory`](crate::Log::directory).
    OffsetConflict = 44,
    /// An atomic append is stored in all its logs or in none. Reopen the backend, then read to
    /// find out.
    OutcomeUnknown = 45,
}

/// A failed call. It displays as one line with the cause and the values involved.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    /// The cause.
    pub kind: ErrorKind,
    /// The errno of a failed system call.
    pub errno: Option<i32>,
    /// The record offset. After a gap or a consumer's data loss, the offset at which to resume.
    /// After a conflict, the end of the log.
    pub offset: Option<i64>,
    /// The file, directory or partition concerned.
    pub path: Option<String>,
    /// The byte position in that file.
    pub position: Option<i64>,
    message: String,
    kafka_code: i16,
}

const INVALID_REQUEST: i16 = 42;
const KAFKA_STORAGE_ERROR: i16 = 56;

impl Error {
    /// The closest error code of the Kafka protocol, whatever the request.
    pub fn kafka_code(&self) -> i16 {
        self.kafka_code
    }

    /// The Kafka error code that a client expects in the response to this request and version. A
    /// closing store is retriable in every coordinator request.
    pub fn response_code(&self, api_key: i16, api_version: i16) -> i16 {
        unsafe {
            ffi::oncelog_response_error_of(code_of(self.kind), api_key, api_version, 0) as i16
        }
    }

    pub(crate) fn invalid(message: String) -> Self {
        let (kind, kafka_code) = (ErrorKind::InvalidArgument, INVALID_REQUEST);
        Self { kind, errno: None, offset: None, path: None, position: None, message, kafka_code }
    }

    pub(crate) fn io(action: &str, cause: &io::Error) -> Self {
        let message = format!("{action}: {cause}");
        Self {
            kind: ErrorKind::Io,
            errno: cause.raw_os_error(),
            kafka_code: KAFKA_STORAGE_ERROR,
            ..Self::invalid(message)
        }
    }

    /// # Safety
    /// `error` is live.
    pub(crate) unsafe fn copy_of(error: *const ffi::Error) -> Self {
        unsafe {
            Self {
                kind: kind_of(ffi::oncelog_error_code(error)),
                errno: Some(ffi::oncelog_error_errno(error)).filter(|&errno| errno != 0),
                offset: Some(ffi::oncelog_error_offset(error)).filter(|&at| at >= 0),
                path: Some(owned_string(ffi::oncelog_error_path(error))).filter(|p| !p.is_empty()),
                position: Some(ffi::oncelog_error_position(error)).filter(|&at| at >= 0),
                message: owned_string(ffi::oncelog_error_message(error)),
                kafka_code: ffi::oncelog_error_kafka_code(error) as i16,
            }
        }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter.write_str(&self.message)
    }
}

impl std::error::Error for Error {}

/// # Safety
/// `error` is null or owned by the caller. It is freed.
pub(crate) unsafe fn check(error: *mut ffi::Error) -> Result<()> {
    if error.is_null() {
        return Ok(());
    }
    let copy = unsafe { Error::copy_of(error) };
    unsafe { ffi::oncelog_error_free(error) };
    Err(copy)
}
