//! Consumers and their committed offsets.

use crate::exclusive::{Exclusive, Lease};
use crate::handle::{Handle, c_string, config, timeout_ms};
use crate::pending::{Pending, on_status};
use crate::{Error, Record, Result, Settings, Store};
use crate::{error::check, ffi, store::OpenStore, workers::Work};
use std::sync::{Arc, Weak};
use std::{ffi::CStr, ptr, time::Duration};

/// The committed offsets of a store's consumer groups.
#[derive(Clone, Debug)]
pub struct OffsetStore {
    handle: Arc<Handle<ffi::Offsets>>,
    pub(crate) store: Arc<OpenStore>,
}

impl OffsetStore {
    /// Opens or creates `__consumer_offsets`.
    pub fn open(store: &Store, settings: Settings) -> Result<Self> {
        let config = config(settings)?;
        let handle = unsafe {
            let open = |out| ffi::oncelog_offsets_open(store.shared.get(), config.get(), out);
            Handle::open(ffi::oncelog_offsets_free, open)
        }?;
        Ok(Self::new(handle, store.shared.clone()))
    }

    pub(crate) fn new(handle: Handle<ffi::Offsets>, store: Arc<OpenStore>) -> Self {
        Self { handle: Arc::new(handle), store }
    }

    pub(crate) fn raw(offsets: Option<&Self>) -> *mut ffi::Offsets {
        offsets.map_or(ptr::null_mut(), |offsets| offsets.handle.get())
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

/// Reads whole topics or explicitly assigned partitions, by default with `read_committed`.
#[derive(Debug)]
pub struct Consumer {
    pub(crate) handle: Exclusive<ffi::Consumer>,
    store: Arc<OpenStore>,
}

impl Consumer {
    /// Assigns open logs. With the setting `group.id`, it starts at the group's `offsets`.
    pub fn open(
        store: &Store,
        offsets: Option<&OffsetStore>,
        partitions: &[(&str, i32)],
        settings: Settings,
    ) -> Result<Self> {
        let (store, offsets) = (store.shared.clone(), OffsetStore::raw(offsets));
        let config = config(settings)?;
        let topics = partitions.iter().map(|name| c_string(name.0)).collect::<Result<Vec<_>>>()?;
        let names: Vec<_> = std::iter::zip(&topics, partitions)
            .map(|(topic, name)| ffi::Partition { topic: topic.as_ptr(), partition: name.1.into() })
            .collect();
        let (first, count) = (names.as_ptr(), names.len());
        let handle = unsafe {
            Handle::open(ffi::oncelog_consumer_free, |out| {
                ffi::oncelog_consumer_open(store.get(), offsets, first, count, config.get(), out)
            })
        }?;
        Ok(Self { handle: Exclusive::new(handle), store })
    }

    /// Reads all partitions of `topics`, including later ones. By default, `max.poll.records` is
    /// 500.
    pub fn subscribe(
        store: &Store,
        offsets: Option<&OffsetStore>,
        topics: &[&str],
        settings: Settings,
    ) -> Result<Self> {
        let (store, offsets) = (store.shared.clone(), OffsetStore::raw(offsets));
        let config = config(settings)?;
        let topics = topics.iter().copied().map(c_string).collect::<Result<Vec<_>>>()?;
        let names: Vec<_> = topics.iter().map(|topic| topic.as_ptr()).collect();
        let (owner, first, count) = (store.get(), names.as_ptr(), names.len());
        let handle = unsafe {
            Handle::open(ffi::oncelog_consumer_free, |out| {
                ffi::oncelog_consumer_subscribe(owner, offsets, first, count, config.get(), out)
            })
        }?;
        Ok(Self { handle: Exclusive::new(handle), store })
    }

    /// Returns the next records and advances past them, or returns none after `timeout`.
    ///
    /// Unless `fail.on.data.loss=false`, a deletion or truncation fails each poll until
    /// [`seek`](Self::seek). [`Error::path`] is then "topic-partition", and [`Error::offset`] the
    /// offset at which to resume.
    ///
    /// If the consumer's positions were sent in a transaction that did not commit, each poll fails
    /// with [`InvalidTxnState`](crate::ErrorKind::InvalidTxnState) until a
    /// [`rewind`](Self::rewind), a seek or a commit of those positions.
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
        // SAFETY: a poll, seek, rewind or commit needs `&mut self`.
        unsafe { poll(self.handle.lease(), timeout_ms(timeout)) }
    }

    /// Waits for the next records and advances past them. To stop waiting, drop the future, as a
    /// timeout or `select!` does: that leaves the records for the next poll.
    pub async fn poll_async(&mut self) -> Result<Vec<ConsumedRecord<'_>>> {
        let mut waited = Ok(());
        loop {
            let consumer = self.handle.lease_async().await;
            let prefetch = move || {
                let mut ready = 0;
                unsafe { check(ffi::oncelog_consumer_prefetch(consumer.get(), &mut ready)) }
                    .map(|()| ready != 0)
            };
            if self.store.workers.run(Work::Read, prefetch).await? {
                // SAFETY: as in `poll`.
                let records = unsafe { poll(self.handle.lease(), 0) }?;
                if !records.is_empty() {
                    return Ok(records);
                }
                continue; // a truncation has removed them
            }
            waited?; // a log can get no more records, and its last ones have been returned
            let start = |context| unsafe {
                ffi::oncelog_consumer_wait_async(self.handle.lease().get(), on_status, context)
            };
            waited = unsafe { Pending::start(start) }.await;
        }
    }

    /// The next offset to read in an assigned partition.
    pub fn position(&self, topic: &str, partition: i32) -> Result<i64> {
        let lease = self.handle.lease();
        let (consumer, topic, mut offset) = (lease.get(), c_string(topic)?, 0);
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
        let lease = self.handle.lease();
        let (consumer, topic) = (lease.get(), c_string(topic)?);
        unsafe { check(ffi::oncelog_consumer_seek(consumer, topic.as_ptr(), partition, offset)) }
    }

    /// Moves all positions back to the group's committed offsets. Call it after aborting a
    /// transaction of [`Producer::begin`](crate::Producer::begin), to poll its input again.
    pub fn rewind(&mut self) -> Result<()> {
        unsafe { check(ffi::oncelog_consumer_rewind(self.handle.lease().get())) }
    }

    /// The asynchronous form of [`rewind`](Self::rewind).
    pub async fn rewind_async(&mut self) -> Result<()> {
        let consumer = self.handle.lease_async().await;
        let rewind = move || unsafe { check(ffi::oncelog_consumer_rewind(consumer.get())) };
        self.store.workers.run(Work::Read, rewind).await
    }

    /// Durably commits the positions for the group.
    pub fn commit(&mut self) -> Result<()> {
        unsafe { check(ffi::oncelog_consumer_commit(self.handle.lease().get())) }
    }

    /// The asynchronous form of [`commit`](Self::commit).
    pub async fn commit_async(&mut self) -> Result<()> {
        let consumer = self.handle.lease_async().await;
        let start = move |context| unsafe {
            ffi::oncelog_consumer_commit_async(consumer.get(), on_status, context)
        };
        unsafe { Pending::start(start) }.await
    }

    /// Durably commits `offset`, the next one to process, for one assigned partition. The position
    /// is kept.
    pub fn commit_offset(&mut self, topic: &str, partition: i32, offset: i64) -> Result<()> {
        let (lease, topic) = (self.handle.lease(), c_string(topic)?);
        let (consumer, topic) = (lease.get(), topic.as_ptr());
        unsafe { check(ffi::oncelog_consumer_commit_offset(consumer, topic, partition, offset)) }
    }

    /// The asynchronous form of [`commit_offset`](Self::commit_offset).
    pub async fn commit_offset_async(
        &mut self,
        topic: &str,
        partition: i32,
        offset: i64,
    ) -> Result<()> {
        let (lease, topic) = (self.handle.lease_async().await, c_string(topic)?);
        // Starting it can read the log.
        let start = move || unsafe {
            let (consumer, topic) = (lease.get(), topic.as_ptr());
            Pending::start(|context| {
                ffi::oncelog_consumer_commit_offset_async(
                    consumer, topic, partition, offset, on_status, context,
                )
            })
        };
        self.store.workers.run(Work::Read, start).await.await
    }

    /// Lets another thread interrupt a blocking poll.
    pub fn waker(&self) -> ConsumerWaker {
        ConsumerWaker(self.handle.downgrade())
    }
}

/// # Safety
/// The records are used only until the consumer's next poll, seek, rewind or commit.
unsafe fn poll<'a>(
    lease: Lease<ffi::Consumer>,
    timeout_ms: i64,
) -> Result<Vec<ConsumedRecord<'a>>> {
    let (consumer, mut count) = (lease.get(), 0);
    unsafe { check(ffi::oncelog_consumer_poll(consumer, timeout_ms, &mut count)) }?;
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
