//! Errors of the library.

use crate::{ffi, handle::owned_string};
use std::fmt;

/// The result of a call.
pub type Result<T> = std::result::Result<T, Error>;

macro_rules! error_kinds {
    ($($name:ident = $code:literal,)*) => {
        /// The cause of an [`Error`]. oncelog/result.h describes each.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
        #[non_exhaustive]
        #[allow(missing_docs)]
        pub enum ErrorKind {
            $($name,)*
            /// A code of a newer library.
            Other(i32),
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
    Internal = -2,
    NoMemory = -1,
    Io = 1,
    DiskFull = 2,
    Damaged = 3,
    CorruptBatch = 4,
    InvalidRecord = 5,
    InvalidTimestamp = 6,
    MessageTooLarge = 7,
    RecordListTooLarge = 8,
    UnsupportedFormat = 9,
    UnsupportedCompression = 10,
    OutOfOrderSequence = 11,
    InvalidProducerEpoch = 12,
    InvalidTxnState = 13,
    CoordinatorFenced = 14,
    OffsetOutOfRange = 15,
    OffsetsOutOfOrder = 16,
    OffsetGap = 17,
    FencedLeaderEpoch = 18,
    UnknownLeaderEpoch = 19,
    PolicyViolation = 20,
    Locked = 21,
    Busy = 22,
    NotOpen = 23,
    NotFound = 24,
    AlreadyExists = 25,
    InvalidArgument = 26,
    Unsupported = 27,
    ProducerFenced = 28,
    InvalidProducerIdMapping = 29,
    ConcurrentTransactions = 30,
    TransactionAbortable = 31,
    InvalidTransactionTimeout = 32,
    TransactionalIdNotFound = 33,
    CoordinatorLoading = 34,
    CoordinatorNotAvailable = 35,
    NotCoordinator = 36,
    UnstableOffsetCommit = 37,
    OffsetMetadataTooLarge = 38,
    NotLeader = 39,
}

/// A failed call. It displays as one line with the cause and the values involved.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    /// The cause.
    pub kind: ErrorKind,
    /// The errno of a failed system call.
    pub errno: Option<i32>,
    /// The record offset. After a gap or a consumer's data loss, the offset at which to resume.
    pub offset: Option<i64>,
    /// The file, directory or partition concerned.
    pub path: Option<String>,
    /// The byte position in that file.
    pub position: Option<i64>,
    message: String,
}

impl Error {
    pub(crate) fn invalid(message: String) -> Self {
        let kind = ErrorKind::InvalidArgument;
        Self { kind, errno: None, offset: None, path: None, position: None, message }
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
