//! A whole Produce request in one call.

use crate::pending::{Completion, Pending};
use crate::{Appended, Batch, Coordinator, Error, Log, ProduceOptions, Result};
use crate::{callback, error::check, ffi};
use std::{ffi::c_void, ptr};

/// The context of the C call.
struct Request {
    count: usize,
    results: Vec<Result<Appended>>,
    completion: Option<Completion<Vec<Result<Appended>>>>,
}

impl Request {
    fn new(count: usize) -> Self {
        Self { count, results: Vec::with_capacity(count), completion: None }
    }

    /// A failure of the whole call becomes the result of each partition.
    fn into_results(self, call: Result<()>) -> Vec<Result<Appended>> {
        match call {
            Ok(()) => self.results,
            Err(error) => vec![Err(error); self.count],
        }
    }

    fn complete(mut self, call: Result<()>) {
        if let Some(completion) = self.completion.take() {
            completion.send(self.into_results(call));
        }
    }
}

unsafe extern "C" fn on_partition(
    context: *mut c_void,
    _index: usize,
    error: *const ffi::Error,
    result: *const ffi::AppendResult,
) {
    callback::run(|| unsafe {
        let outcome = result.as_ref().map(Appended::from_raw).ok_or_else(|| Error::copy_of(error));
        (*context.cast::<Request>()).results.push(outcome);
    });
}

unsafe extern "C" fn on_request(context: *mut c_void, error: *const ffi::Error) {
    callback::run(|| unsafe {
        let call = if error.is_null() { Ok(()) } else { Err(Error::copy_of(error)) };
        Box::from_raw(context.cast::<Request>()).complete(call);
    });
}

/// The C call must consume the result.
fn into_raw(batches: Vec<(Option<&Log>, Batch)>) -> Vec<ffi::PartitionBatch> {
    let convert = |(log, batch): (Option<&Log>, Batch)| ffi::PartitionBatch {
        log: log.map_or(ptr::null_mut(), |log| log.handle.get()),
        buffer: batch.0.into_raw(),
        ..Default::default()
    };
    batches.into_iter().map(convert).collect()
}

impl Coordinator {
    /// A whole Produce request, with a result for each partition, as from
    /// [`produce`](Self::produce). The partitions share their flush, and a refused one fails no
    /// other. One without a log fails with [`NotFound`](crate::ErrorKind::NotFound). From version
    /// 12, they join the transaction in one step.
    pub fn produce_all(
        &self,
        batches: Vec<(Option<&Log>, Batch)>,
        options: ProduceOptions,
    ) -> Vec<Result<Appended>> {
        let mut request = Request::new(batches.len());
        let context = (&raw mut request).cast();
        let call = options.with_raw(|options| unsafe {
            let raw = into_raw(batches);
            check(ffi::oncelog_coordinator_produce_all(
                self.raw(),
                raw.as_ptr(),
                raw.len(),
                options,
                on_partition,
                context,
            ))
        });
        request.into_results(call.and_then(|call| call))
    }

    /// Validates the batches and starts [`produce_all`](Self::produce_all) at once. A producer's
    /// requests are stored in call order. A full queue fails with [`Busy`](crate::ErrorKind::Busy).
    pub fn produce_all_async(
        &self,
        batches: Vec<(Option<&Log>, Batch)>,
        options: ProduceOptions,
    ) -> impl Future<Output = Vec<Result<Appended>>> + Send + 'static + use<> {
        let (pending, completion) = Pending::new();
        let request = Request { completion: Some(completion), ..Request::new(batches.len()) };
        let context = Box::into_raw(Box::new(request));
        let call = options.with_raw(|options| unsafe {
            let raw = into_raw(batches);
            check(ffi::oncelog_coordinator_produce_all_async(
                self.raw(),
                raw.as_ptr(),
                raw.len(),
                options,
                on_partition,
                on_request,
                context.cast(),
            ))
        });
        if let Err(error) = call.and_then(|call| call) {
            // SAFETY: after an error, no callback runs.
            unsafe { Box::from_raw(context) }.complete(Err(error));
        }
        pending
    }
}
