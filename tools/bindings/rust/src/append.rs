//! Appending to a log.

use crate::pending::{Pending, complete};
use crate::{Batch, Error, Log, Result, callback, error::check, ffi};
use std::task::{Context, Poll};
use std::{ffi::c_void, pin::Pin, ptr};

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

impl Log {
    /// Appends a batch and waits until it has the log's durability.
    pub fn append(&self, batch: Batch) -> Result<Appended> {
        let (log, mut raw) = (self.handle.get(), ffi::AppendResult::default());
        unsafe { check(ffi::oncelog_log_append(log, batch.0.into_raw(), ptr::null(), &mut raw)) }?;
        Ok(Appended::from_raw(&raw))
    }

    /// Starts an append at once, without blocking or running a codec. Appends are stored in call
    /// order. A full queue fails with [`Busy`](crate::ErrorKind::Busy).
    pub fn append_async(&self, batch: Batch) -> PendingAppend {
        let (log, buffer) = (self.handle.get(), batch.0.into_raw());
        let flags = ffi::APPEND_VALIDATE_IN_BACKGROUND;
        let options = ffi::AppendOptions { flags, ..Default::default() };
        PendingAppend(unsafe {
            Pending::start(|context| {
                ffi::oncelog_log_append_async(log, buffer, &options, on_append, context)
            })
        })
    }
}
