//! The future of an outcome that another thread delivers.

use crate::{Error, Result, callback, error::check, ffi};
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};
use std::{ffi::c_void, pin::Pin};

#[derive(Debug)]
struct State<T> {
    outcome: Option<T>,
    waker: Option<Waker>,
}

#[derive(Debug)]
pub(crate) struct Pending<T>(Arc<Mutex<State<T>>>);

/// The sending side of a [`Pending`].
pub(crate) struct Completion<T>(Arc<Mutex<State<T>>>);

impl<T> Pending<T> {
    pub fn new() -> (Self, Completion<T>) {
        let state = Arc::new(Mutex::new(State { outcome: None, waker: None }));
        (Self(state.clone()), Completion(state))
    }
}

impl<T> Pending<Result<T>> {
    /// Starts an `_async` function of the C API, which receives the context of its callback.
    ///
    /// # Safety
    /// Either `start` returns an owned error, or the callback passes the context to [`complete`]
    /// exactly once.
    pub unsafe fn start(start: impl FnOnce(*mut c_void) -> *mut ffi::Error) -> Self {
        let (pending, completion) = Self::new();
        let context = Arc::into_raw(completion.0) as *mut c_void;
        if let Err(error) = unsafe { check(start(context)) } {
            unsafe { complete::<T>(context, Err(error)) };
        }
        pending
    }
}

impl<T> Future for Pending<T> {
    type Output = T;

    fn poll(self: Pin<&mut Self>, context: &mut Context) -> Poll<T> {
        let mut state = self.0.lock().unwrap();
        if let Some(outcome) = state.outcome.take() {
            return Poll::Ready(outcome);
        }
        state.waker = Some(context.waker().clone());
        Poll::Pending
    }
}

impl<T> Drop for Pending<T> {
    /// The waker would otherwise keep its task alive until the outcome arrives.
    fn drop(&mut self) {
        let _waker = self.0.lock().unwrap().waker.take();
    }
}

impl<T> Completion<T> {
    pub fn send(self, outcome: T) {
        let waker = {
            let mut state = self.0.lock().unwrap();
            state.outcome = Some(outcome);
            state.waker.take()
        };
        if let Some(waker) = waker {
            waker.wake();
        }
    }
}

/// # Safety
/// `context` comes from [`Pending::start`] with the same `T`, and is used once.
pub(crate) unsafe fn complete<T>(context: *mut c_void, outcome: Result<T>) {
    Completion(unsafe { Arc::from_raw(context as *const Mutex<State<Result<T>>>) }).send(outcome);
}

/// The callback for a `Pending<Result<()>>`.
pub(crate) unsafe extern "C" fn on_status(context: *mut c_void, error: *const ffi::Error) {
    callback::run(|| unsafe {
        complete(context, if error.is_null() { Ok(()) } else { Err(Error::copy_of(error)) });
    });
}

/// The same for a function that also reports a number.
pub(crate) unsafe extern "C" fn on_value(context: *mut c_void, error: *const ffi::Error, _: i64) {
    unsafe { on_status(context, error) }
}
