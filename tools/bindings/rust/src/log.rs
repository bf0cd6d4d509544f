//! Changing a log.

use crate::handle::{Handle, config, owned_bytes};
use crate::pending::{Pending, on_status};
use crate::{Result, Settings, error::check, ffi, store::OpenStore};
use std::{ffi::c_void, ptr, sync::Arc};

/// A consistent snapshot of a log's offsets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Watermarks {
    /// The first offset that can be read.
    pub log_start: i64,
    /// The end for `read_committed`.
    pub last_stable: i64,
    /// The end for `read_uncommitted`.
    pub high_watermark: i64,
    /// The end of the synced records.
    pub durable_end: i64,
    /// The end of the written records.
    pub log_end: i64,
    /// The records below it are only in the bucket.
    pub local_start: i64,
    /// The end of the uploaded records, or `None` without tiered storage.
    pub remote_end: Option<i64>,
}

/// The log of one partition. Threads can share or clone it, and their appends share syncs.
#[derive(Clone, Debug)]
pub struct Log {
    pub(crate) handle: Arc<Handle<ffi::Log>>,
    pub(crate) store: Arc<OpenStore>,
}

impl Log {
    /// Makes all accepted appends durable.
    pub fn flush(&self) -> Result<()> {
        unsafe { check(ffi::oncelog_log_flush(self.handle.get())) }
    }

    /// The asynchronous form of [`flush`](Self::flush).
    pub async fn flush_async(&self) -> Result<()> {
        let start = |context| unsafe {
            ffi::oncelog_log_flush_async(self.handle.get(), on_status, context)
        };
        unsafe { Pending::start(start) }.await
    }

    /// The current offsets. It does not block.
    pub fn watermarks(&self) -> Result<Watermarks> {
        let mut raw = ffi::Watermarks::default();
        unsafe { check(ffi::oncelog_log_watermarks(self.handle.get(), &mut raw)) }?;
        Ok(Watermarks {
            log_start: raw.log_start,
            last_stable: raw.last_stable,
            high_watermark: raw.high_watermark,
            durable_end: raw.durable_end,
            log_end: raw.log_end,
            local_start: raw.local_start,
            remote_end: Some(raw.remote_end).filter(|&end| end >= 0),
        })
    }

    /// Durably changes the given settings and keeps the others.
    pub fn configure(&self, settings: Settings) -> Result<()> {
        let config = config(settings)?;
        unsafe { check(ffi::oncelog_log_configure(self.handle.get(), config.get())) }
    }

    /// Durably replaces the setting `user.data`: up to 4,096 bytes of any value, which are stored
    /// with the log and not interpreted.
    pub fn set_user_data(&self, data: impl AsRef<[u8]>) -> Result<()> {
        let (config, data) = (config(&[])?, data.as_ref());
        unsafe {
            check(ffi::oncelog_config_set_user_data(
                config.get(),
                data.as_ptr().cast(),
                data.len(),
            ))?;
            check(ffi::oncelog_log_configure(self.handle.get(), config.get()))
        }
    }

    /// The bytes of [`set_user_data`](Self::set_user_data). It does not block.
    pub fn user_data(&self) -> Result<Vec<u8>> {
        unsafe { owned_bytes(|out| ffi::oncelog_log_user_data(self.handle.get(), out)) }
    }

    /// The log's directory, as an [`Error`](crate::Error) names it.
    pub fn directory(&self) -> Result<String> {
        let path =
            unsafe { owned_bytes(|out| ffi::oncelog_log_directory(self.handle.get(), out)) }?;
        Ok(String::from_utf8_lossy(&path).into_owned())
    }

    /// Durably deletes the records below `offset`, or below the high watermark if it is -1.
    pub fn delete_records(&self, offset: i64) -> Result<()> {
        unsafe {
            check(ffi::oncelog_log_delete_records(self.handle.get(), offset, ptr::null_mut()))
        }
    }

    /// Durably removes the batch that contains `offset` and all later ones.
    pub fn truncate(&self, offset: i64) -> Result<()> {
        unsafe { check(ffi::oncelog_log_truncate(self.handle.get(), offset)) }
    }

    /// Closes the log for all its handles, so that it can be reopened, as after an I/O error.
    pub fn close(self) -> Result<()> {
        unsafe { check(ffi::oncelog_log_close(self.handle.get())) }
    }

    /// The `oncelog_log*`, for C functions that this crate does not wrap. Do not free it.
    pub fn as_raw(&self) -> *mut c_void {
        self.handle.get().cast()
    }
}
