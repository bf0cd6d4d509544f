//! A job's state.

use crate::handle::{Handle, c_string};
use crate::{Error, ErrorKind, Producer, Result, error::check, exclusive::Exclusive, ffi};
use std::ffi::c_void;
use std::sync::{Arc, Weak};

type Entries = Vec<(Vec<u8>, Vec<u8>)>;

/// A map in memory, whose changes belong to its producer's transaction. An abort undoes them.
/// Its calls fail while an outcome is unknown, and once the producer is fenced or dropped.
#[derive(Debug)]
pub struct Table {
    handle: Handle<ffi::Table>,
    producer: Weak<Exclusive<ffi::Producer>>,
}

impl Table {
    /// Restores the committed state from the compacted `topic`, which it creates if necessary.
    /// The producer needs a `transactional.id`, and must have no open or prepared transaction.
    pub fn open(producer: &Producer, topic: &str) -> Result<Self> {
        let (lease, topic) = (producer.handle.lease(), c_string(topic)?);
        let handle = unsafe {
            let open = |out| ffi::oncelog_table_open(lease.get(), topic.as_ptr(), out);
            Handle::open(ffi::oncelog_table_free, open)
        }?;
        Ok(Self { handle, producer: Arc::downgrade(&producer.handle) })
    }

    /// Returns a copy of the key's value.
    pub fn get(&self, key: impl AsRef<[u8]>) -> Result<Option<Vec<u8>>> {
        let (key, mut value) = (Some(key.as_ref()).into(), ffi::Bytes::from(None));
        self.with(|table| unsafe {
            check(ffi::oncelog_table_get(table, key, &mut value))?;
            Ok(value.borrow().map(<[u8]>::to_vec))
        })
    }

    /// Sets a value in the open transaction.
    pub fn put(&mut self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> Result<()> {
        let (key, value) = (Some(key.as_ref()).into(), Some(value.as_ref()).into());
        self.with(|table| unsafe { check(ffi::oncelog_table_put(table, key, value)) })
    }

    /// Removes a key in the open transaction.
    pub fn erase(&mut self, key: impl AsRef<[u8]>) -> Result<()> {
        let key = Some(key.as_ref()).into();
        self.with(|table| unsafe { check(ffi::oncelog_table_erase(table, key)) })
    }

    /// Returns copies of all keys and values, in no particular order.
    pub fn entries(&self) -> Result<Entries> {
        unsafe extern "C" fn add(all: *mut c_void, key: ffi::Bytes, value: ffi::Bytes) -> i32 {
            let copy = |bytes: ffi::Bytes| unsafe { bytes.borrow() }.unwrap_or_default().to_vec();
            unsafe { &mut *all.cast::<Entries>() }.push((copy(key), copy(value)));
            1
        }
        let mut all = Entries::new();
        let context = (&raw mut all).cast();
        self.with(|table| unsafe { check(ffi::oncelog_table_for_each(table, add, context)) })?;
        Ok(all)
    }

    /// A table's call uses the producer, so it needs that lease.
    fn with<T>(&self, call: impl FnOnce(*mut ffi::Table) -> Result<T>) -> Result<T> {
        let producer = self.producer.upgrade().ok_or_else(|| {
            let mut error = Error::invalid("the table's producer was dropped".into());
            error.kind = ErrorKind::NotOpen;
            error
        })?;
        let _lease = producer.lease();
        call(self.handle.get())
    }
}
