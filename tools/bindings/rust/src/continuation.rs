//! Asynchronous C calls that continue with Rust code in their callback, so that they complete
//! even if their future is dropped.

use crate::{Error, Result, callback, error::check, ffi, pending::Pending};
use std::ffi::c_void;

/// Receives the outcome of a call, usually inside a callback. It must not block.
pub(crate) type Then<T> = Box<dyn FnOnce(Result<T>) + Send>;

/// Returns a future and the continuation that completes it. That keeps `owner`, and so the store,
/// open until the call has ended, and drops it before the future is ready.
pub(crate) fn future_with<T: Send + 'static>(
    owner: impl Send + 'static,
) -> (Pending<Result<T>>, Then<T>) {
    let (pending, completion) = Pending::new();
    let then = move |outcome| {
        drop(owner);
        completion.send(outcome);
    };
    (pending, Box::new(then))
}

/// Starts an `_async` function of the C API, which receives the context of its callback.
///
/// # Safety
/// Either `call` fails, or returns an owned error, or the callback passes the context to [`resume`]
/// exactly once.
pub(crate) unsafe fn start<T>(
    then: Then<T>,
    call: impl FnOnce(*mut c_void) -> Result<*mut ffi::Error>,
) {
    let context = Box::into_raw(Box::new(then)).cast();
    if let Err(error) = call(context).and_then(|error| unsafe { check(error) }) {
        unsafe { resume::<T>(context, Err(error)) };
    }
}

/// # Safety
/// `context` comes from [`start`] with the same `T`, and is used once.
pub(crate) unsafe fn resume<T>(context: *mut c_void, outcome: Result<T>) {
    let then = unsafe { Box::from_raw(context.cast::<Then<T>>()) };
    then(outcome);
}

/// The callback for a `Then<()>`.
pub(crate) unsafe extern "C" fn resume_with_status(context: *mut c_void, error: *const ffi::Error) {
    callback::run(|| unsafe {
        resume(context, if error.is_null() { Ok(()) } else { Err(Error::copy_of(error)) });
    });
}
