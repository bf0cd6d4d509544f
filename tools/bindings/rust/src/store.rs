//! Stores and their events.

use crate::handle::{Handle, c_string, close_on_drop, config, owned_bytes, owned_string};
use crate::{Error, Log, Result, Settings, callback, error::check, ffi, workers::Workers};
use std::ffi::{CString, c_char, c_void};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::{os::unix::ffi::OsStrExt, path::Path};

pub(crate) type Listener = Arc<dyn Fn(&str) + Send + Sync>;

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

unsafe extern "C" fn on_event(
    id: *mut c_void,
    _: i32,
    _: *const c_char,
    _: i32,
    line: *const c_char,
) {
    callback::run(|| {
        if let Some(listener) = find_listener(id as usize) {
            listener(&unsafe { owned_string(line) });
        }
    });
}

unsafe extern "C" fn on_log(names: *mut c_void, topic: *const c_char, partition: i32) {
    unsafe { (*names.cast::<Vec<(String, i32)>>()).push((owned_string(topic), partition)) }
}

pub(crate) fn c_path(path: &Path) -> Result<CString> {
    CString::new(path.as_os_str().as_bytes())
        .map_err(|_| Error::invalid(format!("{path:?} contains a NUL byte")))
}

/// The part of a store that all its values share. Each declares it after its own handle, so that
/// the handle is freed first.
#[derive(Debug)]
pub(crate) struct OpenStore {
    handle: Arc<Handle<ffi::Store>>,
    pub workers: Workers,
}

impl OpenStore {
    pub fn get(&self) -> *mut ffi::Store {
        self.handle.get()
    }
}

impl Drop for OpenStore {
    fn drop(&mut self) {
        unsafe { close_on_drop(&self.handle, ffi::oncelog_store_close, ()) }
    }
}

/// A set of data directories. Clones refer to the same store.
///
/// It closes when it and every value that came from it are dropped. [`close`](Self::close) does so
/// at once, and reports errors.
#[derive(Clone, Debug)]
pub struct Store {
    pub(crate) shared: Arc<OpenStore>,
    _listener: Option<Arc<Registration>>,
}

impl Store {
    /// Creates or locks the directories in the setting `log.dirs`. It opens no log. Warnings and
    /// errors are printed to standard error.
    pub fn open(settings: Settings) -> Result<Self> {
        Self::open_paths(&[""; 0], settings)
    }

    /// The same with `paths` in place of `log.dirs`. A comma or a space is part of its path.
    pub fn open_paths(paths: &[impl AsRef<Path>], settings: Settings) -> Result<Self> {
        Self::open_alone(paths, settings, None)
    }

    /// Instead passes each event to `listener` as a logfmt line, on the store's thread, until the
    /// `Store` and its clones are closed or dropped. The listener must not block. A panic aborts
    /// the process.
    pub fn open_with_listener(
        settings: Settings,
        listener: impl Fn(&str) + Send + Sync + 'static,
    ) -> Result<Self> {
        Self::open_paths_with_listener(&[""; 0], settings, listener)
    }

    /// Combines [`open_paths`](Self::open_paths) and
    /// [`open_with_listener`](Self::open_with_listener).
    pub fn open_paths_with_listener(
        paths: &[impl AsRef<Path>],
        settings: Settings,
        listener: impl Fn(&str) + Send + Sync + 'static,
    ) -> Result<Self> {
        Self::open_alone(paths, settings, Some(Arc::new(listener)))
    }

    fn open_alone(
        paths: &[impl AsRef<Path>],
        settings: Settings,
        listener: Option<Listener>,
    ) -> Result<Self> {
        Self::open_by(paths, settings, listener, |config, on_event, context| unsafe {
            let open = |out| ffi::oncelog_store_open(config, on_event, context, out);
            Handle::open(ffi::oncelog_store_free, open)
        })
    }

    /// `open` receives the configuration, the C listener and its context. Nothing fails after it.
    pub(crate) fn open_by(
        paths: &[impl AsRef<Path>],
        settings: Settings,
        listener: Option<Listener>,
        open: impl FnOnce(
            *const ffi::Config,
            Option<ffi::Listener>,
            *mut c_void,
        ) -> Result<Handle<ffi::Store>>,
    ) -> Result<Self> {
        if settings.contains(&("driver", "caller")) {
            return Err(Error::invalid("driver=caller is only available in C and C++".into()));
        }
        let config = config(settings)?;
        for path in paths.iter().map(AsRef::as_ref) {
            let path = c_path(path)?;
            unsafe { check(ffi::oncelog_config_add_data_dir(config.get(), path.as_ptr())) }?;
        }
        let workers = Workers::new()?;
        let listener = listener.map(Registration::new);
        let handle = match &listener {
            Some(listener) => open(config.get(), Some(on_event), listener.0 as *mut c_void),
            None => open(config.get(), None, std::ptr::null_mut()),
        }?;
        let shared = Arc::new(OpenStore { handle: Arc::new(handle), workers });
        Ok(Self { shared, _listener: listener.map(Arc::new) })
    }

    /// Recovers or creates a log. It keeps the stored settings that `settings` does not name, and
    /// stays open until the store closes, even if the [`Log`] is dropped. A log that is known to
    /// have lost records or its directory fails with [`Damaged`](crate::ErrorKind::Damaged) until
    /// `oncelog recover --accept-loss`.
    pub fn open_log(&self, topic: &str, partition: i32, settings: Settings) -> Result<Log> {
        let (store, topic, config) = (self.shared.get(), c_string(topic)?, config(settings)?);
        let handle = unsafe {
            Handle::open(ffi::oncelog_log_free, |out| {
                ffi::oncelog_store_open_log(store, topic.as_ptr(), partition, config.get(), out)
            })
        }?;
        Ok(Log { handle: Arc::new(handle), store: self.shared.clone() })
    }

    /// Returns another handle to a log that is open.
    pub fn find_log(&self, topic: &str, partition: i32) -> Result<Log> {
        let topic = c_string(topic)?;
        let handle = unsafe {
            Handle::open(ffi::oncelog_log_free, |out| {
                ffi::oncelog_store_find_log(self.shared.get(), topic.as_ptr(), partition, out)
            })
        }?;
        Ok(Log { handle: Arc::new(handle), store: self.shared.clone() })
    }

    /// The topic and partition of every log, open or not, in order.
    pub fn logs(&self) -> Result<Vec<(String, i32)>> {
        let mut names = Vec::<(String, i32)>::new();
        let context = (&raw mut names).cast();
        unsafe { check(ffi::oncelog_store_list_logs(self.shared.get(), on_log, context)) }?;
        Ok(names)
    }

    /// Closes a log and deletes its directory.
    pub fn delete_log(&self, topic: &str, partition: i32) -> Result<()> {
        let (store, topic) = (self.shared.get(), c_string(topic)?);
        unsafe { check(ffi::oncelog_store_delete_log(store, topic.as_ptr(), partition)) }
    }

    /// The metrics in the Prometheus text format.
    pub fn metrics(&self) -> Result<String> {
        let text =
            unsafe { owned_bytes(|out| ffi::oncelog_store_metrics(self.shared.get(), out)) }?;
        Ok(String::from_utf8_lossy(&text).into_owned())
    }

    /// Shuts down cleanly and unlocks the directories. Close the coordinator first. Later calls on
    /// the store's logs fail with [`NotOpen`](crate::ErrorKind::NotOpen). It also returns an error,
    /// after the shutdown, if a producer without a `transactional.id` has not flushed its records.
    pub fn close(self) -> Result<()> {
        unsafe { check(ffi::oncelog_store_close(self.shared.get())) }
    }

    /// The `oncelog_store*`, for C functions that this crate does not wrap. Do not free it.
    pub fn as_raw(&self) -> *mut c_void {
        self.shared.get().cast()
    }
}
