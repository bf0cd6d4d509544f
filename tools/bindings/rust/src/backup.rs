//! Backups of a running store.

use crate::error::check;
use crate::{Backend, Error, Result, Store, ffi};
use std::{ffi::CString, os::unix::ffi::OsStrExt, path::Path};

impl Store {
    /// Copies all logs as of one instant into a new or empty directory, while they are in use.
    /// Opening the copy is like recovering from a crash. After an error it refuses to open.
    pub fn back_up(&self, directory: impl AsRef<Path>) -> Result<()> {
        let path = directory.as_ref();
        let path = CString::new(path.as_os_str().as_bytes())
            .map_err(|_| Error::invalid(format!("{path:?} contains a NUL byte")))?;
        unsafe { check(ffi::oncelog_store_back_up(self.shared.get(), path.as_ptr())) }
    }
}

impl Backend {
    /// [`Store::back_up`] on this backend.
    pub fn back_up(&self, directory: impl AsRef<Path>) -> Result<()> {
        self.store.back_up(directory)
    }
}
