//! Consumers and their committed offsets.

use crate::handle::{c_string, config, timeout_ms, Handle};
use crate::{error::check, ffi, Error, Record, Result, Settings, Store};
use std::sync::{Arc, Weak};
use std::{ffi::CStr, ptr, time::Duration};

/// The committed offsets of a store's consumer groups.
#[derive(Debug)]
pub struct OffsetStore(Handle<ffi::Offsets>);

impl OffsetStore {
    /// Opens or creates `__consumer_offsets`.
    pub fn open(store: &Store, settings: Settings) -> Result<Self> {
        let config = config(settings)?;
        unsafe {
            let open = |out| ffi::oncelog_offsets_open(store.handle.get(), config.get(), out);
            Handle::open(ffi::oncelog_offsets_free, open).map(Self)
        }
    }

    pub(crate) fn raw(offsets: Option<&Self>) -> *mut ffi::Offsets {
        offsets.map_or(ptr::null_mut(), |offsets| offsets.0.get())
    }
}

/// A record with its origin.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs)]
pub struct ConsumedRecord<'a> {
    pub topic: &'a str,
    pub partition: i32,
    pub record: Record<'a>,
}

/// The target of [`Consumer::seek`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Position {
    /// The log start.
    Earliest,
    /// The end of the visible records.
    Latest,
    /// The next offset to read.
    Offset(i64),
}

/// Reads explicitly assigned partitions, by default with `read_committed`.
#[derive(Debug)]
pub struct Consumer(pub(crate) Arc<Handle<ffi::Consumer>>);

impl Consumer {
    /// Assigns open logs. With the setting `group.id`, it starts at the group's `offsets`.
    pub fn open(
        store: &Store,
        offsets: Option<&OffsetStore>,
        partitions: &[(&str, i32)],
        settings: Settings,
    ) -> Result<Self> {
        let (store, offsets) = (store.handle.get(), OffsetStore::raw(offsets));
        let config = config(settings)?;
        let topics = partitions.iter().map(|name| c_string(name.0)).collect::<Result<Vec<_>>>()?;
        let names: Vec<_> = std::iter::zip(&topics, partitions)
            .map(|(topic, name)| ffi::Partition { topic: topic.as_ptr(), partition: name.1.into() })
            .collect();
        let (first, count) = (names.as_ptr(), names.len());
        let handle = unsafe {
            Handle::open(ffi::oncelog_consumer_free, |out| {
                ffi::oncelog_consumer_open(store, offsets, first, count, config.get(), out)
            })
        }?;
        Ok(Self(Arc::new(handle)))
    }

    /// Returns the next records and advances past them, or returns none after `timeout`.
    ///
    /// With `fail.on.data.loss=true`, a deletion or truncation fails each poll until
    /// [`seek`](Self::seek). [`Error::path`] is then "topic-partition", and [`Error::offset`] the
    /// offset at which to resume.
    ///
    /// The records borrow the consumer:
    ///
    /// ```compile_fail,E0499
    /// # fn read(mut consumer: oncelog::Consumer) -> oncelog::Result<()> {
    /// let records = consumer.poll(std::time::Duration::ZERO)?;
    /// consumer.commit()?;
    /// println!("{records:?}");
    /// # Ok(()) }
    /// ```
    pub fn poll(&mut self, timeout: Duration) -> Result<Vec<ConsumedRecord<'_>>> {
        let (consumer, mut count) = (self.0.get(), 0);
        unsafe { check(ffi::oncelog_consumer_poll(consumer, timeout_ms(timeout), &mut count)) }?;
        // SAFETY: the bytes are valid until the next poll, seek or commit, which need `&mut self`.
        let record_at = |index| unsafe {
            let mut raw = ffi::Record::default();
            let mut name = ffi::Partition { topic: ptr::null(), partition: 0 };
            check(ffi::oncelog_consumer_record(consumer, index, &mut raw, &mut name))?;
            Ok(ConsumedRecord {
                topic: CStr::from_ptr(name.topic).to_str().expect("topic names are ASCII"),
                partition: name.partition as i32,
                record: Record::from_raw(&raw),
            })
        };
        (0..count).map(record_at).collect()
    }

    /// The next offset to read in an assigned partition.
    pub fn position(&self, topic: &str, partition: i32) -> Result<i64> {
        let (consumer, topic, mut offset) = (self.0.get(), c_string(topic)?, 0);
        unsafe {
            check(ffi::oncelog_consumer_position(consumer, topic.as_ptr(), partition, &mut offset))
        }?;
        Ok(offset)
    }

    /// Sets that position.
    pub fn seek(&mut self, topic: &str, partition: i32, position: Position) -> Result<()> {
        let offset = match position {
            Position::Earliest => ffi::SEEK_EARLIEST,
            Position::Latest => ffi::SEEK_LATEST,
            Position::Offset(at) if at >= 0 => at,
            Position::Offset(at) => return Err(Error::invalid(format!("offset {at} is negative"))),
        };
        let (consumer, topic) = (self.0.get(), c_string(topic)?);
        unsafe { check(ffi::oncelog_consumer_seek(consumer, topic.as_ptr(), partition, offset)) }
    }

    /// Durably commits the positions for the group.
    pub fn commit(&mut self) -> Result<()> {
        unsafe { check(ffi::oncelog_consumer_commit(self.0.get())) }
    }

    /// Lets another thread interrupt a poll.
    pub fn waker(&self) -> ConsumerWaker {
        ConsumerWaker(Arc::downgrade(&self.0))
    }
}

/// Interrupts [`Consumer::poll`] from any thread.
#[derive(Clone, Debug)]
pub struct ConsumerWaker(Weak<Handle<ffi::Consumer>>);

impl ConsumerWaker {
    /// Ends the current wait, or else the next one. It does nothing once the consumer is dropped.
    pub fn wake(&self) -> Result<()> {
        match self.0.upgrade() {
            Some(consumer) => unsafe { check(ffi::oncelog_consumer_wake_up(consumer.get())) },
            None => Ok(()),
        }
    }
}
