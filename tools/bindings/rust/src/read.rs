//! Reading records without a buffer.

use crate::{Header, Isolation, Log, Record, Result, error::check, ffi, workers::Work};
use std::panic::{self, AssertUnwindSafe};
use std::{ffi::c_void, mem, thread};

/// Selects the records for [`Log::read`]. By default, those are all committed ones.
///
/// [`from`](Self::from) and [`end`](Self::end) give a range of offsets, [`last`](Self::last)
/// narrows that to its last records, and [`count`](Self::count) to the first of those.
#[derive(Clone, Copy, Debug, Default)]
#[must_use]
pub struct ReadOptions {
    from: Option<i64>,
    end: Option<i64>,
    count: Option<usize>,
    last: Option<usize>,
    isolation: Isolation,
}

impl ReadOptions {
    /// All committed records.
    pub fn new() -> Self {
        Self::default()
    }

    /// Starts at `offset` instead of the log start offset.
    pub fn from(self, offset: i64) -> Self {
        Self { from: Some(offset), ..self }
    }

    /// Ends before `offset` instead of the end that the log has at the call.
    pub fn end(self, offset: i64) -> Self {
        Self { end: Some(offset), ..self }
    }

    /// Visits at most this many records.
    pub fn count(self, records: usize) -> Self {
        Self { count: Some(records), ..self }
    }

    /// Starts this many records before the end.
    pub fn last(self, records: usize) -> Self {
        Self { last: Some(records), ..self }
    }

    /// Reads with this isolation level instead of `read_committed`.
    pub fn isolation(self, isolation: Isolation) -> Self {
        Self { isolation, ..self }
    }

    fn to_raw(self) -> ffi::ReadOptions {
        let mut flags = 0;
        let mut field = |value: Option<i64>, flag| {
            flags |= value.map_or(0, |_| flag);
            value.unwrap_or(0)
        };
        let limit = |records: usize| records.try_into().unwrap_or(i64::MAX);
        ffi::ReadOptions {
            from: field(self.from, ffi::SELECT_FROM),
            end: field(self.end, ffi::SELECT_END),
            count: field(self.count.map(limit), ffi::SELECT_COUNT),
            last: field(self.last.map(limit), ffi::SELECT_LAST),
            flags,
            ..Default::default()
        }
    }
}

/// The context of the C call.
struct Visitor<'a> {
    visit: &'a mut dyn FnMut(&Record) -> bool,
    /// Empty between records, which reuse its memory.
    headers: Vec<Header<'a>>,
    /// A panic must not unwind through the library, so it stops the read and resumes afterwards.
    outcome: thread::Result<bool>,
}

unsafe extern "C" fn on_record(context: *mut c_void, raw: *const ffi::Record) -> i32 {
    let visitor = unsafe { &mut *context.cast::<Visitor>() };
    // SAFETY: `visit` accepts any lifetime, so it cannot keep the record.
    let mut record = unsafe { Record::from_raw_reusing(&*raw, mem::take(&mut visitor.headers)) };
    visitor.outcome = panic::catch_unwind(AssertUnwindSafe(|| (visitor.visit)(&record)));
    record.headers.clear();
    visitor.headers = record.headers;
    matches!(visitor.outcome, Ok(true)).into()
}

impl Log {
    /// Passes the selected records to `visit` in offset order, until that returns `false`, and
    /// returns the offset from which to continue. It skips transaction markers, reads on the
    /// calling thread, and does not wait for new records. An error can follow some records.
    ///
    /// ```no_run
    /// # use oncelog::*;
    /// # fn main() -> Result<()> {
    /// let log = Store::open_paths(&["data"], &[])?.open_log("orders", 0, &[])?;
    /// log.append_record(&Record::new("tea"))?;
    /// log.read(ReadOptions::new().last(10), |record| {
    ///     println!("{:?}", record.value_str());
    ///     true
    /// })?;
    /// # Ok(()) }
    /// ```
    ///
    /// The bytes are not copied, so they are valid only during the visit:
    ///
    /// ```compile_fail,E0521
    /// # fn read(log: oncelog::Log) {
    /// let mut kept = None;
    /// let _ = log.read(Default::default(), |record| {
    ///     kept = record.value;
    ///     true
    /// });
    /// # }
    /// ```
    pub fn read(
        &self,
        options: ReadOptions,
        mut visit: impl FnMut(&Record) -> bool,
    ) -> Result<i64> {
        let mut visitor = Visitor { visit: &mut visit, headers: Vec::new(), outcome: Ok(true) };
        let (log, level, raw) = (self.handle.get(), options.isolation as i32, options.to_raw());
        let (context, mut next) = ((&raw mut visitor).cast(), 0);
        let result = unsafe {
            check(ffi::oncelog_log_read(log, &raw, level, on_record, context, &mut next))
        };
        if let Err(payload) = visitor.outcome {
            panic::resume_unwind(payload);
        }
        result.map(|()| next)
    }

    /// The asynchronous form of [`read`](Self::read). `visit` runs on a thread of the store, so it
    /// collects into `state`, which is returned with the offset from which to continue.
    pub async fn read_async<S: Send + 'static>(
        &self,
        options: ReadOptions,
        mut state: S,
        mut visit: impl FnMut(&mut S, &Record) -> bool + Send + 'static,
    ) -> Result<(S, i64)> {
        let log = self.clone();
        let read = move || {
            let next = log.read(options, |record| visit(&mut state, record))?;
            Ok((state, next))
        };
        let job = move || panic::catch_unwind(AssertUnwindSafe(read));
        let outcome = self.store.workers.run(Work::Read, job).await;
        outcome.unwrap_or_else(|payload| panic::resume_unwind(payload))
    }
}
