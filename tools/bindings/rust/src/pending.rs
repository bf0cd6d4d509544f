//! Appends as futures.

use crate::{error::check, ffi, store::abort_on_panic, Appended, Batch, Error, Log, Result};
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};
use std::{future::Future, os::raw::c_void, pin::Pin, ptr};

#[derive(Debug, Default)]
struct State {
    outcome: Option<Result<Appended>>,
    waker: Option<Waker>,
}

/// The outcome of [`Log::append_async`], for any executor. Dropping it does not cancel the append.
#[derive(Debug)]
#[must_use = "an append is acknowledged only when its future succeeds"]
pub struct PendingAppend(Arc<Mutex<State>>);

impl Future for PendingAppend {
    type Output = Result<Appended>;

    fn poll(self: Pin<&mut Self>, context: &mut Context) -> Poll<Self::Output> {
        let mut state = self.0.lock().unwrap();
        if let Some(outcome) = state.outcome.take() {
            return Poll::Ready(outcome);
        }
        state.waker = Some(context.waker().clone());
        Poll::Pending
    }
}

/// # Safety
/// `context` comes from `Arc::into_raw`, and is used once.
unsafe fn complete(context: *mut c_void, outcome: Result<Appended>) {
    let shared = unsafe { Arc::from_raw(context as *const Mutex<State>) };
    let waker = {
        let mut state = shared.lock().unwrap();
        state.outcome = Some(outcome);
        state.waker.take()
    };
    if let Some(waker) = waker {
        waker.wake();
    }
}

unsafe extern "C" fn on_append(
    context: *mut c_void,
    error: *const ffi::Error,
    result: *const ffi::AppendResult,
) {
    abort_on_panic(|| unsafe {
        let outcome = result.as_ref().map(Appended::from_raw).ok_or_else(|| Error::copy_of(error));
        complete(context, outcome);
    });
}

impl Log {
    /// Starts an append at once, without blocking. Appends are stored in call order. A full queue
    /// fails with [`Busy`](crate::ErrorKind::Busy).
    pub fn append_async(&self, batch: Batch) -> PendingAppend {
        let state = Arc::new(Mutex::new(State::default()));
        let context = Arc::into_raw(state.clone()) as *mut c_void;
        let (log, buffer) = (self.handle.get(), batch.0.into_raw());
        // SAFETY: the callback runs exactly once, unless the call fails.
        unsafe {
            let error = ffi::oncelog_log_append_async(log, buffer, ptr::null(), on_append, context);
            if let Err(error) = check(error) {
                complete(context, Err(error));
            }
        }
        PendingAppend(state)
    }
}
