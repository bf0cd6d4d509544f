//! Stores and their events.

use crate::handle::{c_string, config, owned_string, Handle};
use crate::{error::check, ffi, Error, Log, Result, Settings};
use std::os::raw::{c_char, c_void};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::{panic, process};

type Listener = Arc<dyn Fn(&str) + Send + Sync>;

/// C gets an id and not a pointer, because a log can keep its store running after `Store` is gone.
static LISTENERS: Mutex<Vec<(usize, Listener)>> = Mutex::new(Vec::new());

#[derive(Debug)]
struct Registration(usize);

impl Registration {
    fn new(listener: Listener) -> Self {
        static NEXT_ID: AtomicUsize = AtomicUsize::new(0);
        let id = NEXT_ID.fetch_add(1, Ordering::Relaxed);
        LISTENERS.lock().unwrap().push((id, listener));
        Self(id)
    }
}

impl Drop for Registration {
    fn drop(&mut self) {
        // The listener may own another store, so it is dropped after the lock is released.
        let _listener = find_listener(self.0);
        LISTENERS.lock().unwrap().retain(|entry| entry.0 != self.0);
    }
}

fn find_listener(id: usize) -> Option<Listener> {
    LISTENERS.lock().unwrap().iter().find(|entry| entry.0 == id).map(|entry| entry.1.clone())
}

/// A panic must not unwind into C.
pub(crate) fn abort_on_panic(callback: impl FnOnce()) {
    panic::catch_unwind(panic::AssertUnwindSafe(callback)).unwrap_or_else(|_| process::abort());
}

unsafe extern "C" fn on_event(
    id: *mut c_void,
    _: i32,
    _: *const c_char,
    _: i32,
    line: *const c_char,
) {
    abort_on_panic(|| {
        if let Some(listener) = find_listener(id as usize) {
            listener(&unsafe { owned_string(line) });
        }
    });
}

unsafe extern "C" fn on_log(names: *mut c_void, topic: *const c_char, partition: i32) {
    unsafe { (*names.cast::<Vec<(String, i32)>>()).push((owned_string(topic), partition)) }
}

/// A set of data directories.
///
/// Without [`close`](Self::close), it runs until every value that came from it is dropped, and is
/// then recovered as after a crash.
#[derive(Debug)]
pub struct Store {
    pub(crate) handle: Handle<ffi::Store>,
    _listener: Registration,
}

impl Store {
    /// Creates or locks the directories in the setting `log.dirs`. It opens no log.
    pub fn open(settings: Settings) -> Result<Self> {
        Self::open_with_listener(settings, |_| {})
    }

    /// Also passes each event to `listener` as a logfmt line, on the store's thread, until the
    /// `Store` is closed or dropped. The listener must not block. A panic aborts the process.
    pub fn open_with_listener(
        settings: Settings,
        listener: impl Fn(&str) + Send + Sync + 'static,
    ) -> Result<Self> {
        if settings.contains(&("driver", "caller")) {
            return Err(Error::invalid("driver=caller is only available in C and C++".into()));
        }
        let config = config(settings)?;
        let listener = Registration::new(Arc::new(listener));
        let handle = unsafe {
            Handle::open(ffi::oncelog_store_free, |out| {
                ffi::oncelog_store_open(config.get(), on_event, listener.0 as *mut c_void, out)
            })
        }?;
        Ok(Self { handle, _listener: listener })
    }

    /// Recovers or creates a log. It keeps the stored settings that `settings` does not name, and
    /// stays open until the store closes, even if the [`Log`] is dropped.
    pub fn open_log(&self, topic: &str, partition: i32, settings: Settings) -> Result<Log> {
        let (store, topic, config) = (self.handle.get(), c_string(topic)?, config(settings)?);
        let handle = unsafe {
            Handle::open(ffi::oncelog_log_free, |out| {
                ffi::oncelog_store_open_log(store, topic.as_ptr(), partition, config.get(), out)
            })
        }?;
        Ok(Log { handle })
    }

    /// Returns another handle to a log that is open.
    pub fn find_log(&self, topic: &str, partition: i32) -> Result<Log> {
        let topic = c_string(topic)?;
        let handle = unsafe {
            Handle::open(ffi::oncelog_log_free, |out| {
                ffi::oncelog_store_find_log(self.handle.get(), topic.as_ptr(), partition, out)
            })
        }?;
        Ok(Log { handle })
    }

    /// The topic and partition of every log, open or not, in order.
    pub fn logs(&self) -> Result<Vec<(String, i32)>> {
        let mut names = Vec::<(String, i32)>::new();
        let context = std::ptr::addr_of_mut!(names).cast();
        unsafe { check(ffi::oncelog_store_list_logs(self.handle.get(), on_log, context)) }?;
        Ok(names)
    }

    /// Closes a log and deletes its directory.
    pub fn delete_log(&self, topic: &str, partition: i32) -> Result<()> {
        let (store, topic) = (self.handle.get(), c_string(topic)?);
        unsafe { check(ffi::oncelog_store_delete_log(store, topic.as_ptr(), partition)) }
    }

    /// The metrics in the Prometheus text format.
    pub fn metrics(&self) -> Result<String> {
        let mut bytes = ffi::Bytes::from(None);
        unsafe {
            let text = Handle::open(ffi::oncelog_buffer_free, |out| {
                ffi::oncelog_store_metrics(self.handle.get(), out)
            })?;
            check(ffi::oncelog_buffer_bytes(text.get(), &mut bytes))?;
            Ok(String::from_utf8_lossy(bytes.borrow().unwrap_or_default()).into_owned())
        }
    }

    /// Shuts down cleanly and unlocks the directories. Close the coordinator first. Later calls on
    /// the store's logs fail with [`NotOpen`](crate::ErrorKind::NotOpen).
    pub fn close(self) -> Result<()> {
        unsafe { check(ffi::oncelog_store_close(self.handle.get())) }
    }

    /// The `oncelog_store*`, for C functions that this crate does not wrap. Do not free it.
    pub fn as_raw(&self) -> *mut c_void {
        self.handle.get().cast()
    }
}
