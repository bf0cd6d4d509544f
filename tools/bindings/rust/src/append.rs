//! Appending to a log.

use crate::pending::{Pending, complete};
use crate::{Batch, Error, Log, Record, Result, callback, error::check, ffi, record::RawRecords};
use std::task::{Context, Poll};
use std::{ffi::c_void, pin::Pin, slice};

/// The acknowledgement of an append.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Appended {
    /// Of the batch's first record.
    pub first_offset: i64,
    /// Of its last record.
    pub last_offset: i64,
    /// The append was a retry, and the offsets are those of the original.
    pub duplicate: bool,
    /// The batch was synced before the acknowledgement.
    pub durable: bool,
    /// The time that the log assigned, if it uses `LogAppendTime`.
    pub log_append_time_ms: Option<i64>,
    /// The log start offset, for a Produce response.
    pub log_start: i64,
}

impl Appended {
    pub(crate) fn from_raw(raw: &ffi::AppendResult) -> Self {
        Self {
            first_offset: raw.first_offset,
            last_offset: raw.last_offset,
            duplicate: raw.duplicate != 0,
            durable: raw.durable != 0,
            log_append_time_ms: Some(raw.log_append_time_ms).filter(|&time| time >= 0),
            log_start: raw.log_start,
        }
    }
}

/// The outcome of an asynchronous append, for any executor. Dropping it does not cancel the append.
#[derive(Debug)]
#[must_use = "an append is acknowledged only when its future succeeds"]
pub struct PendingAppend(pub(crate) Pending<Result<Appended>>);

impl Future for PendingAppend {
    type Output = Result<Appended>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context) -> Poll<Self::Output> {
        Pin::new(&mut self.0).poll(context)
    }
}

pub(crate) unsafe extern "C" fn on_append(
    context: *mut c_void,
    error: *const ffi::Error,
    result: *const ffi::AppendResult,
) {
    callback::run(|| unsafe {
        let outcome = result.as_ref().map(Appended::from_raw).ok_or_else(|| Error::copy_of(error));
        complete(context, outcome);
    });
}

/// The flag and the field of an expected offset.
pub(crate) fn condition(expected_offset: Option<i64>) -> (u32, i64) {
    expected_offset.map_or((0, 0), |offset| (ffi::APPEND_CHECK_OFFSET, offset))
}

enum Content<'a> {
    Batch(Batch),
    Records(&'a [Record<'a>]),
}

impl Log {
    /// Appends a batch and waits until it has the log's durability.
    pub fn append(&self, batch: Batch) -> Result<Appended> {
        self.append_content(None, Content::Batch(batch))
    }

    /// Starts an append at once, without blocking or running a codec. Appends are stored in call
    /// order. A full queue fails with [`Busy`](crate::ErrorKind::Busy).
    pub fn append_async(&self, batch: Batch) -> PendingAppend {
        self.start_append(None, Content::Batch(batch))
    }

    /// Appends a batch only if the log ends at `expected_offset`, which its first record then gets.
    /// The end counts transaction markers, aborted records and unacknowledged appends, so it is not
    /// a count of events. A duplicate succeeds whatever the end is.
    ///
    /// A mismatch fails with [`OffsetConflict`](crate::ErrorKind::OffsetConflict), and an undecided
    /// transaction in the log with [`Busy`](crate::ErrorKind::Busy).
    pub fn append_at(&self, expected_offset: i64, batch: Batch) -> Result<Appended> {
        self.append_content(Some(expected_offset), Content::Batch(batch))
    }

    /// The asynchronous form of [`append_at`](Self::append_at). Only a log's sole writer may
    /// pipeline such appends: if the first fails, another writer's records can make the second match.
    pub fn append_at_async(&self, expected_offset: i64, batch: Batch) -> PendingAppend {
        self.start_append(Some(expected_offset), Content::Batch(batch))
    }

    /// Appends one record and waits until it has the log's durability.
    pub fn append_record(&self, record: &Record) -> Result<Appended> {
        self.append_records(slice::from_ref(record))
    }

    /// The same for one or more records, which form one batch.
    pub fn append_records(&self, records: &[Record]) -> Result<Appended> {
        self.append_content(None, Content::Records(records))
    }

    /// Copies the records, and appends them as [`append_async`](Self::append_async) does.
    pub fn append_records_async(&self, records: &[Record]) -> PendingAppend {
        self.start_append(None, Content::Records(records))
    }

    /// [`append_at`](Self::append_at) for records.
    pub fn append_records_at(&self, expected_offset: i64, records: &[Record]) -> Result<Appended> {
        self.append_content(Some(expected_offset), Content::Records(records))
    }

    /// [`append_at_async`](Self::append_at_async) for records.
    pub fn append_records_at_async(
        &self,
        expected_offset: i64,
        records: &[Record],
    ) -> PendingAppend {
        self.start_append(Some(expected_offset), Content::Records(records))
    }

    fn append_content(&self, expected_offset: Option<i64>, content: Content) -> Result<Appended> {
        let (flags, expected_offset) = condition(expected_offset);
        let options = &ffi::AppendOptions { flags, expected_offset, ..Default::default() };
        let (log, mut result) = (self.handle.get(), ffi::AppendResult::default());
        unsafe {
            check(match content {
                Content::Batch(batch) => {
                    ffi::oncelog_log_append(log, batch.0.into_raw(), options, &mut result)
                }
                Content::Records(records) => {
                    let (raw, count) = (RawRecords::new(records), records.len());
                    ffi::oncelog_log_append_records(log, raw.as_ptr(), count, options, &mut result)
                }
            })
        }?;
        Ok(Appended::from_raw(&result))
    }

    fn start_append(&self, expected_offset: Option<i64>, content: Content) -> PendingAppend {
        let (flags, expected_offset) = condition(expected_offset);
        let flags = flags | ffi::APPEND_VALIDATE_IN_BACKGROUND;
        let options = &ffi::AppendOptions { flags, expected_offset, ..Default::default() };
        let log = self.handle.get();
        PendingAppend(unsafe {
            Pending::start(|context| match content {
                Content::Batch(batch) => {
                    let buffer = batch.0.into_raw();
                    ffi::oncelog_log_append_async(log, buffer, options, on_append, context)
                }
                Content::Records(records) => {
                    let raw = RawRecords::new(records);
                    let (first, count) = (raw.as_ptr(), records.len());
                    ffi::oncelog_log_append_records_async(
                        log, first, count, options, on_append, context,
                    )
                }
            })
        })
    }
}
