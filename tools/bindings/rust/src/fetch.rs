//! Reading a log.

use crate::exclusive::{Exclusive, Lease};
use crate::handle::{Handle, timeout_ms};
use crate::pending::{Pending, on_value};
use crate::{Log, Record, Result, error::check, ffi, workers::Work};
use std::time::Duration;

/// The records that a fetch can see.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Isolation {
    /// All records below the high watermark.
    ReadUncommitted = 0,
    /// No records of open or aborted transactions.
    #[default]
    ReadCommitted = 1,
}

/// The arguments of [`Log::fetch`].
#[derive(Clone, Copy, Debug, Default)]
pub struct FetchRequest {
    /// The first offset wanted.
    pub offset: i64,
    /// The first batch may exceed it. 0 selects 1 MiB.
    pub bytes_max: u32,
    /// The default is `read_committed`.
    pub isolation: Isolation,
}

impl FetchRequest {
    fn to_raw(self) -> ffi::FetchRequest {
        ffi::FetchRequest {
            offset: self.offset,
            bytes_max: self.bytes_max.into(),
            isolation: self.isolation as i32,
            ..Default::default()
        }
    }
}

impl ffi::FetchRequest {
    pub fn until(self, end_offset: i64) -> Self {
        Self { flags: self.flags | ffi::FETCH_END_OFFSET, end_offset, ..self }
    }
}

/// Memory that fetches reuse.
#[derive(Debug)]
pub struct FetchBuffer(pub(crate) Exclusive<ffi::Page>);

impl FetchBuffer {
    /// An empty buffer.
    pub fn new() -> Result<Self> {
        let page =
            unsafe { Handle::open(ffi::oncelog_page_free, |out| ffi::oncelog_page_new(out)) };
        Ok(Self(Exclusive::new(page?)))
    }
}

/// The result of a fetch. It borrows the buffer, so the next fetch cannot overwrite it:
///
/// ```compile_fail,E0499
/// # fn read(log: oncelog::Log, mut buffer: oncelog::FetchBuffer) -> oncelog::Result<()> {
/// let first = log.fetch(Default::default(), &mut buffer)?;
/// log.fetch(Default::default(), &mut buffer)?;
/// println!("{:?}", first.records);
/// # Ok(()) }
/// ```
#[derive(Debug)]
#[non_exhaustive]
pub struct Page<'a> {
    /// The visible records from the requested offset, without transaction markers.
    pub records: Vec<Record<'a>>,
    /// The next offset to fetch. It can advance on an empty page.
    pub next_offset: i64,
}

impl Log {
    /// Reads on the calling thread and verifies CRCs. It does not wait for new records.
    pub fn fetch<'a>(
        &self,
        request: FetchRequest,
        buffer: &'a mut FetchBuffer,
    ) -> Result<Page<'a>> {
        unsafe { self.fetch_into(request.to_raw(), buffer.0.lease()) }
    }

    /// The asynchronous form of [`fetch`](Self::fetch).
    pub async fn fetch_async<'a>(
        &self,
        request: FetchRequest,
        buffer: &'a mut FetchBuffer,
    ) -> Result<Page<'a>> {
        self.fetch_on_worker(request.to_raw(), buffer).await
    }

    /// As [`fetch`](Self::fetch), but ends before the first batch that starts at or
    /// after `end_offset`. The last batch may still have later records, which [`read`](Self::read)
    /// would omit.
    pub fn fetch_until<'a>(
        &self,
        request: FetchRequest,
        end_offset: i64,
        buffer: &'a mut FetchBuffer,
    ) -> Result<Page<'a>> {
        unsafe { self.fetch_into(request.to_raw().until(end_offset), buffer.0.lease()) }
    }

    /// The asynchronous form of [`fetch_until`](Self::fetch_until).
    pub async fn fetch_until_async<'a>(
        &self,
        request: FetchRequest,
        end_offset: i64,
        buffer: &'a mut FetchBuffer,
    ) -> Result<Page<'a>> {
        self.fetch_on_worker(request.to_raw().until(end_offset), buffer).await
    }

    async fn fetch_on_worker<'a>(
        &self,
        request: ffi::FetchRequest,
        buffer: &'a mut FetchBuffer,
    ) -> Result<Page<'a>> {
        let (page, log) = (buffer.0.lease_async().await, self.clone());
        // SAFETY: only this future, which borrows the buffer, can reach the records.
        let fetch = move || unsafe { log.fetch_into(request, page) };
        self.store.workers.run(Work::Read, fetch).await
    }

    /// # Safety
    /// The records are used only until the page is fetched into again or freed.
    unsafe fn fetch_into<'a>(
        &self,
        request: ffi::FetchRequest,
        page: Lease<ffi::Page>,
    ) -> Result<Page<'a>> {
        let (page, mut result) = (page.get(), ffi::FetchResult::default());
        unsafe { check(ffi::oncelog_log_fetch(self.handle.get(), &request, page, &mut result)) }?;
        let mut records = Vec::new();
        loop {
            let (mut raw, mut found) = (ffi::Record::default(), 0);
            unsafe { check(ffi::oncelog_page_next_record(page, &mut raw, &mut found)) }?;
            if found == 0 {
                return Ok(Page { records, next_offset: result.next_offset });
            }
            records.push(unsafe { Record::from_raw(&raw) });
        }
    }

    /// Waits up to `timeout` until `offset` is readable, and returns whether it is.
    pub fn wait(&self, offset: i64, isolation: Isolation, timeout: Duration) -> Result<bool> {
        let (log, timeout, mut outcome) = (self.handle.get(), timeout_ms(timeout), 0);
        unsafe {
            check(ffi::oncelog_log_timed_wait(log, offset, isolation as i32, timeout, &mut outcome))
        }?;
        Ok(outcome == ffi::WAIT_READY)
    }

    /// Waits until `offset` is readable, or the log is closed. Dropping the future ends the wait.
    /// A log holds 10,000 waits; beyond that, the oldest fails with
    /// [`Busy`](crate::ErrorKind::Busy).
    pub async fn wait_async(&self, offset: i64, isolation: Isolation) -> Result<()> {
        let mut wait = Wait { log: self, id: 0 };
        let start = |context| unsafe {
            let (log, level, id) = (self.handle.get(), isolation as i32, &mut wait.id);
            ffi::oncelog_log_timed_wait_async(log, offset, level, -1, on_value, context, id)
        };
        let outcome = unsafe { Pending::start(start) }.await;
        wait.id = 0;
        outcome
    }
}

/// Cancels a long poll when it is dropped, unless `id` is 0.
pub(crate) struct Wait<'a> {
    pub log: &'a Log,
    pub id: u64,
}

impl Drop for Wait<'_> {
    fn drop(&mut self) {
        if self.id != 0 {
            let _ = unsafe { check(ffi::oncelog_log_cancel_wait(self.log.handle.get(), self.id)) };
        }
    }
}
