//! Ownership of C handles, and conversion of arguments.
//!
//! Every `unsafe` call in this crate relies on the rules of oncelog/c.h: handles are live while
//! their owner is borrowed, inputs are used only during the call, and handles that are not
//! thread-safe are used only through a `Lease` or by their only owner.

use crate::{Error, Result, Settings, callback, error::check, ffi};
use std::ffi::{CStr, CString, c_char};
use std::{mem, ptr, sync::Arc, thread, time::Duration};

/// Frees a C handle when it is dropped.
#[derive(Debug)]
pub(crate) struct Handle<T> {
    raw: *mut T,
    free: unsafe extern "C" fn(*mut T),
}

// SAFETY: no handle has thread affinity, and see the last rule above.
unsafe impl<T> Send for Handle<T> {}
unsafe impl<T> Sync for Handle<T> {}

impl<T> Handle<T> {
    /// # Safety
    /// `open` returns an owned error, or stores a handle that `free` accepts.
    pub unsafe fn open(
        free: unsafe extern "C" fn(*mut T),
        open: impl FnOnce(*mut *mut T) -> *mut ffi::Error,
    ) -> Result<Self> {
        let mut raw = ptr::null_mut();
        unsafe { check(open(&mut raw)) }?;
        Ok(Self { raw, free })
    }

    /// # Safety
    /// `raw` is an owned handle that `free` accepts.
    pub unsafe fn from_raw(free: unsafe extern "C" fn(*mut T), raw: *mut T) -> Self {
        Self { raw, free }
    }

    pub fn get(&self) -> *mut T {
        self.raw
    }

    pub fn into_raw(self) -> *mut T {
        mem::ManuallyDrop::new(self).raw
    }
}

impl<T> Drop for Handle<T> {
    fn drop(&mut self) {
        unsafe { (self.free)(self.raw) }
    }
}

/// Closes a handle that is about to be dropped, and keeps `parent` alive until then. Closing blocks,
/// so inside a callback it happens on a new thread.
///
/// # Safety
/// `close` accepts the handle, and returns null or an owned error.
pub(crate) unsafe fn close_on_drop<T: 'static>(
    handle: &Arc<Handle<T>>,
    close: unsafe extern "C" fn(*mut T) -> *mut ffi::Error,
    parent: impl Send + 'static,
) {
    let handle = handle.clone();
    let finish = move || {
        let _ = unsafe { check(close(handle.get())) }; // the next open recovers from a failure
        drop((handle, parent));
    };
    if callback::is_running() {
        let _ = thread::Builder::new().spawn(finish);
    } else {
        finish();
    }
}

pub(crate) fn c_string(text: &str) -> Result<CString> {
    CString::new(text).map_err(|_| Error::invalid(format!("{text:?} contains a NUL byte")))
}

/// # Safety
/// `text` is a C string.
pub(crate) unsafe fn owned_string(text: *const c_char) -> String {
    unsafe { CStr::from_ptr(text) }.to_string_lossy().into_owned()
}

/// Copies the buffer that a C function returns.
///
/// # Safety
/// `open` returns an owned error, or stores an owned buffer.
pub(crate) unsafe fn owned_bytes(
    open: impl FnOnce(*mut *mut ffi::Buffer) -> *mut ffi::Error,
) -> Result<Vec<u8>> {
    let mut bytes = ffi::Bytes::from(None);
    unsafe {
        let buffer = Handle::open(ffi::oncelog_buffer_free, open)?;
        check(ffi::oncelog_buffer_bytes(buffer.get(), &mut bytes))?;
        Ok(bytes.borrow().unwrap_or_default().to_vec())
    }
}

pub(crate) fn config(settings: Settings) -> Result<Handle<ffi::Config>> {
    let config =
        unsafe { Handle::open(ffi::oncelog_config_free, |out| ffi::oncelog_config_new(out)) }?;
    for (name, value) in settings {
        let (name, value) = (c_string(name)?, c_string(value)?);
        unsafe { check(ffi::oncelog_config_set(config.get(), name.as_ptr(), value.as_ptr())) }?;
    }
    Ok(config)
}

/// Rounds up. A duration that is too long becomes -1, which means no limit.
pub(crate) fn timeout_ms(timeout: Duration) -> i64 {
    i64::try_from(timeout.as_nanos().div_ceil(1_000_000)).unwrap_or(-1)
}
