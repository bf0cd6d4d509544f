//! Appending to several logs atomically.

use crate::continuation::{future_with, resume, start};
use crate::{Backend, Error, Log, Record, Result, callback, error::check, ffi};
use crate::{append::condition, record::RawRecords};
use std::{ffi::c_void, iter, slice};

/// The records for one log in [`Backend::append_atomically`]. They form one batch.
#[derive(Clone, Copy, Debug)]
#[must_use]
pub struct AtomicAppend<'a> {
    log: &'a Log,
    records: &'a [Record<'a>],
    expected_offset: Option<i64>,
}

impl<'a> AtomicAppend<'a> {
    /// Appends one or more records wherever the log ends.
    pub fn new(log: &'a Log, records: &'a [Record<'a>]) -> Self {
        Self { log, records, expected_offset: None }
    }

    /// Fails the whole call unless the log ends at `expected_offset`, as [`Log::append_at`] does.
    /// All logs of the call must then be on one shard, as they are with one data directory and the
    /// default settings.
    pub fn at(self, expected_offset: i64) -> Self {
        Self { expected_offset: Some(expected_offset), ..self }
    }
}

/// The acknowledgement for one log of an atomic append.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct AtomicAppended {
    /// Of the first record.
    pub first_offset: i64,
    /// After the transaction's marker, and so the next expected offset.
    pub end_offset: i64,
}

fn from_raw(results: &[ffi::AtomicResult]) -> Vec<AtomicAppended> {
    let convert = |&ffi::AtomicResult { first_offset, end_offset }| AtomicAppended {
        first_offset,
        end_offset,
    };
    results.iter().map(convert).collect()
}

fn with_raw<T>(appends: &[AtomicAppend], call: impl FnOnce(*const ffi::AtomicAppend) -> T) -> T {
    let records: Vec<_> = appends.iter().map(|append| RawRecords::new(append.records)).collect();
    let lend = |(append, records): (&AtomicAppend, &RawRecords)| {
        let (flags, expected_offset) = condition(append.expected_offset);
        ffi::AtomicAppend {
            log: append.log.handle.get(),
            records: records.as_ptr(),
            record_count: append.records.len(),
            flags: flags.into(),
            expected_offset,
            ..Default::default()
        }
    };
    let raw: Vec<_> = iter::zip(appends, &records).map(lend).collect();
    call(raw.as_ptr())
}

/// Valid during the callback.
type RawResults = *const ffi::AtomicResult;

unsafe extern "C" fn on_done(context: *mut c_void, error: *const ffi::Error, results: RawResults) {
    callback::run(|| unsafe {
        resume(context, if error.is_null() { Ok(results) } else { Err(Error::copy_of(error)) });
    });
}

impl Backend {
    /// Durably appends to several logs, and commits all the records or none, also after a crash.
    /// The logs show them one after another.
    /// Returns one result for each log, in order. On disk it is a Kafka transaction,
    /// whose marker takes one more offset in each log.
    ///
    /// After [`OutcomeUnknown`](crate::ErrorKind::OutcomeUnknown), the next open at the latest
    /// decides between all and none. After any other error it is none.
    ///
    /// ```no_run
    /// # use oncelog::*;
    /// # fn pay(backend: Backend, payer: Log, payee: Log, version: i64) -> Result<()> {
    /// backend.append_atomically(&[
    ///     AtomicAppend::new(&payer, &[Record::new("-5")]).at(version),
    ///     AtomicAppend::new(&payee, &[Record::new("+5")]),
    /// ])?;
    /// # Ok(()) }
    /// ```
    pub fn append_atomically(&self, appends: &[AtomicAppend]) -> Result<Vec<AtomicAppended>> {
        let (owner, count) = (self.coordinator.raw(), appends.len());
        let mut results = vec![ffi::AtomicResult::default(); count];
        with_raw(appends, |raw| unsafe {
            let results = results.as_mut_ptr();
            check(ffi::oncelog_coordinator_append_atomically(owner, raw, count, results))
        })?;
        Ok(from_raw(&results))
    }

    /// Copies the records and starts [`append_atomically`](Self::append_atomically) at once.
    /// Dropping the future does not cancel it.
    pub fn append_atomically_async(
        &self,
        appends: &[AtomicAppend],
    ) -> impl Future<Output = Result<Vec<AtomicAppended>>> + Send + 'static + use<> {
        let (owner, count) = (self.coordinator.raw(), appends.len());
        let (pending, then) = future_with(self.coordinator.clone());
        let copy = move |outcome: Result<RawResults>| {
            then(outcome.map(|results| from_raw(unsafe { slice::from_raw_parts(results, count) })));
        };
        with_raw(appends, |raw| unsafe {
            start::<RawResults>(Box::new(copy), |context| {
                Ok(ffi::oncelog_coordinator_append_atomically_async(
                    owner, raw, count, on_done, context,
                ))
            });
        });
        pending
    }
}
