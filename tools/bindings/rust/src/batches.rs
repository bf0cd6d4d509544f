//! The calls of a broker for Fetch and ListOffsets.

use crate::pending::{Pending, complete};
use crate::{Error, FetchBuffer, Isolation, Log, Result, Store, workers::Work};
use crate::{callback, error::check, exclusive::Lease, fetch::Wait, ffi, handle::timeout_ms};
use std::{ffi::c_void, time::Duration};

/// One partition of a Fetch request, for [`Log::fetch_batches`].
#[derive(Clone, Copy, Debug, Default)]
pub struct BatchRequest {
    /// The first offset wanted. The first batch may start before it.
    pub offset: i64,
    /// Whole batches up to this many bytes. 0 is no default, but a limit like any other.
    pub bytes_max: u32,
    /// Omits even the first batch if it exceeds `bytes_max`, as for a response that has batches.
    pub strict_size: bool,
    /// The default is `read_committed`.
    pub isolation: Isolation,
}

impl BatchRequest {
    fn to_raw(self) -> ffi::FetchRequest {
        ffi::FetchRequest {
            offset: self.offset,
            bytes_max: self.bytes_max.max(1).into(), // in C, 0 selects the default
            isolation: self.isolation as i32,
            flags: if self.strict_size { ffi::FETCH_STRICT_SIZE } else { 0 },
            ..Default::default()
        }
    }
}

/// Consumers skip the producer's batches from `first_offset` to its abort marker.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[allow(missing_docs)]
pub struct AbortedTransaction {
    pub producer_id: i64,
    pub first_offset: i64,
}

/// One partition of a Fetch response. It borrows the buffer, so the batches are not copied.
#[derive(Debug)]
#[non_exhaustive]
pub struct BatchPage<'a> {
    /// In Kafka's format, including aborted batches and transaction markers.
    pub batches: Vec<&'a [u8]>,
    /// With `read_committed`, those that overlap the batches, by first offset.
    pub aborted: Vec<AbortedTransaction>,
    /// The next offset to fetch. It can advance on an empty page.
    pub next_offset: i64,
    /// The first offset that can be read.
    pub log_start: i64,
    /// The end for `read_committed`.
    pub last_stable: i64,
    /// The end for `read_uncommitted`.
    pub high_watermark: i64,
}

/// The result of [`Log::offset_for_timestamp`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct TimestampOffset {
    /// Of the record.
    pub offset: i64,
    /// Of the record; -1 for the earliest and the latest offset.
    pub timestamp_ms: i64,
}

impl Log {
    /// Reads batches as they are stored, on the calling thread, and verifies their CRCs.
    pub fn fetch_batches<'a>(
        &self,
        request: BatchRequest,
        buffer: &'a mut FetchBuffer,
    ) -> Result<BatchPage<'a>> {
        unsafe { self.fetch_batches_into(request.to_raw(), buffer.0.lease()) }
    }

    /// The asynchronous form of [`fetch_batches`](Self::fetch_batches).
    pub async fn fetch_batches_async<'a>(
        &self,
        request: BatchRequest,
        buffer: &'a mut FetchBuffer,
    ) -> Result<BatchPage<'a>> {
        self.fetch_batches_on_worker(request.to_raw(), buffer).await
    }

    /// As [`fetch_batches`](Self::fetch_batches), but ends before the first batch that starts at or
    /// after `end_offset`. The last batch may still have later records.
    pub fn fetch_batches_until<'a>(
        &self,
        request: BatchRequest,
        end_offset: i64,
        buffer: &'a mut FetchBuffer,
    ) -> Result<BatchPage<'a>> {
        unsafe { self.fetch_batches_into(request.to_raw().until(end_offset), buffer.0.lease()) }
    }

    /// The asynchronous form of [`fetch_batches_until`](Self::fetch_batches_until).
    pub async fn fetch_batches_until_async<'a>(
        &self,
        request: BatchRequest,
        end_offset: i64,
        buffer: &'a mut FetchBuffer,
    ) -> Result<BatchPage<'a>> {
        self.fetch_batches_on_worker(request.to_raw().until(end_offset), buffer).await
    }

    async fn fetch_batches_on_worker<'a>(
        &self,
        request: ffi::FetchRequest,
        buffer: &'a mut FetchBuffer,
    ) -> Result<BatchPage<'a>> {
        let (page, log) = (buffer.0.lease_async().await, self.clone());
        // SAFETY: only this future, which borrows the buffer, can reach the batches.
        let fetch = move || unsafe { log.fetch_batches_into(request, page) };
        self.store.workers.run(Work::Read, fetch).await
    }

    /// # Safety
    /// The batches are used only until the page is fetched into again or freed.
    unsafe fn fetch_batches_into<'a>(
        &self,
        request: ffi::FetchRequest,
        page: Lease<ffi::Page>,
    ) -> Result<BatchPage<'a>> {
        let (page, mut result) = (page.get(), ffi::FetchResult::default());
        unsafe { check(ffi::oncelog_log_fetch(self.handle.get(), &request, page, &mut result)) }?;
        let batch = |index| unsafe {
            let mut raw = ffi::Batch::default();
            check(ffi::oncelog_page_batch(page, index, &mut raw))?;
            Ok(raw.bytes.borrow().unwrap_or_default())
        };
        let aborted = |index| {
            let (mut producer_id, mut first_offset) = (0, 0);
            unsafe {
                check(ffi::oncelog_page_aborted(page, index, &mut producer_id, &mut first_offset))
            }?;
            Ok(AbortedTransaction { producer_id, first_offset })
        };
        Ok(BatchPage {
            batches: (0..result.batch_count).map(batch).collect::<Result<_>>()?,
            aborted: (0..result.aborted_count).map(aborted).collect::<Result<_>>()?,
            next_offset: result.next_offset,
            log_start: result.log_start,
            last_stable: result.last_stable,
            high_watermark: result.high_watermark,
        })
    }

    /// Finds the first record at or after `timestamp_ms`. As in ListOffsets, -1 selects the latest
    /// offset, -2 the earliest, and -3 the record with the largest timestamp.
    pub fn offset_for_timestamp(
        &self,
        timestamp_ms: i64,
        isolation: Isolation,
    ) -> Result<Option<TimestampOffset>> {
        let (log, level, mut offset, mut found) = (self.handle.get(), isolation as i32, 0, 0);
        unsafe {
            check(ffi::oncelog_log_offset_for_timestamp(
                log,
                timestamp_ms,
                level,
                &mut offset,
                &mut found,
            ))
        }?;
        Ok((offset >= 0).then_some(TimestampOffset { offset, timestamp_ms: found }))
    }

    /// The asynchronous form of [`offset_for_timestamp`](Self::offset_for_timestamp).
    pub async fn offset_for_timestamp_async(
        &self,
        timestamp_ms: i64,
        isolation: Isolation,
    ) -> Result<Option<TimestampOffset>> {
        let log = self.clone();
        let search = move || log.offset_for_timestamp(timestamp_ms, isolation);
        self.store.workers.run(Work::Read, search).await
    }
}

fn with_wait_request<T>(
    positions: &[(&Log, i64)],
    isolation: Isolation,
    timeout: Duration,
    call: impl FnOnce(&ffi::WaitRequest) -> T,
) -> T {
    let lend = |&(log, offset): &(&Log, i64)| ffi::WaitPosition {
        log: log.handle.get(),
        offset,
        ..Default::default()
    };
    let positions: Vec<_> = positions.iter().map(lend).collect();
    call(&ffi::WaitRequest {
        positions: positions.as_ptr(),
        position_count: positions.len(),
        isolation: isolation as i64,
        timeout_ms: timeout_ms(timeout),
        ..Default::default()
    })
}

unsafe extern "C" fn on_wait(context: *mut c_void, error: *const ffi::Error, outcome: i64) {
    callback::run(|| unsafe {
        let is_ready = outcome == i64::from(ffi::WAIT_READY);
        complete(context, if error.is_null() { Ok(is_ready) } else { Err(Error::copy_of(error)) });
    });
}

impl Store {
    /// The long poll of a Fetch request: waits up to `timeout` until one of the offsets is readable,
    /// and returns whether one is. It fails as soon as a log is closed, or ends below its offset.
    /// Whatever the outcome, fetch from all the logs afterwards. The list must not be empty.
    pub fn wait_any(
        &self,
        positions: &[(&Log, i64)],
        isolation: Isolation,
        timeout: Duration,
    ) -> Result<bool> {
        let mut outcome = 0;
        with_wait_request(positions, isolation, timeout, |request| unsafe {
            check(ffi::oncelog_store_wait_any(self.shared.get(), request, &mut outcome))
        })?;
        Ok(outcome == ffi::WAIT_READY)
    }

    /// The asynchronous form of [`wait_any`](Self::wait_any). Dropping the future ends the wait.
    pub async fn wait_any_async(
        &self,
        positions: &[(&Log, i64)],
        isolation: Isolation,
        timeout: Duration,
    ) -> Result<bool> {
        let mut id = 0;
        let pending = with_wait_request(positions, isolation, timeout, |request| unsafe {
            Pending::start(|context| {
                ffi::oncelog_store_wait_any_async(
                    self.shared.get(),
                    request,
                    on_wait,
                    context,
                    &mut id,
                )
            })
        });
        let mut wait = positions.first().map(|&(log, _)| Wait { log, id });
        let outcome = pending.await;
        if let Some(ended) = &mut wait {
            ended.id = 0;
        }
        outcome
    }
}
