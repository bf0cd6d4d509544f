//! Producers and transactions.

use crate::handle::{config, Handle};
use crate::{error::check, ffi, Consumer, Log, OffsetStore, Record, Result, Settings, Store};

/// A store's transaction coordinator, which also assigns producer ids.
#[derive(Debug)]
pub struct Coordinator(Handle<ffi::Coordinator>);

impl Coordinator {
    /// Completes decided transactions. Open the logs and the [`OffsetStore`] first.
    pub fn open(store: &Store, settings: Settings) -> Result<Self> {
        let config = config(settings)?;
        unsafe {
            let open = |out| ffi::oncelog_coordinator_open(store.handle.get(), config.get(), out);
            Handle::open(ffi::oncelog_coordinator_free, open).map(Self)
        }
    }

    /// Call this before closing the store.
    pub fn close(self) -> Result<()> {
        unsafe { check(ffi::oncelog_coordinator_close(self.0.get())) }
    }
}

/// Names a prepared transaction. Store both numbers in the database's transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs)]
pub struct PreparedToken {
    pub id: i64,
    pub epoch: i32,
}

/// An idempotent, optionally transactional producer.
///
/// Dropping it discards unsent records, and leaves an open transaction to its timeout or to the
/// next producer with the same `transactional.id`.
#[derive(Debug)]
pub struct Producer(Handle<ffi::Producer>);

impl Producer {
    /// With the setting `transactional.id`, fences the previous producer and ends its transaction,
    /// unless that is prepared. Only [`send_positions`](Self::send_positions) needs `offsets`.
    pub fn open(
        coordinator: &Coordinator,
        offsets: Option<&OffsetStore>,
        settings: Settings,
    ) -> Result<Self> {
        let (coordinator, offsets) = (coordinator.0.get(), OffsetStore::raw(offsets));
        let config = config(settings)?;
        unsafe {
            let open = |out| ffi::oncelog_producer_open(coordinator, offsets, config.get(), out);
            Handle::open(ffi::oncelog_producer_free, open).map(Self)
        }
    }

    /// Begins a transaction.
    pub fn begin(&mut self) -> Result<()> {
        unsafe { check(ffi::oncelog_producer_begin(self.0.get())) }
    }

    /// Sends a record. With `linger.ms` or in a transaction, a flush or commit acknowledges it.
    pub fn send(&mut self, log: &Log, record: &Record) -> Result<()> {
        let (producer, log) = (self.0.get(), log.handle.get());
        record.with_raw(|raw| unsafe { check(ffi::oncelog_producer_send(producer, log, raw)) })
    }

    /// Sends a record, waits for its acknowledgement and returns its offset.
    pub fn send_and_wait(&mut self, log: &Log, record: &Record) -> Result<i64> {
        let (producer, log, mut offset) = (self.0.get(), log.handle.get(), 0);
        record.with_raw(|raw| unsafe {
            check(ffi::oncelog_producer_send_and_wait(producer, log, raw, &mut offset))
        })?;
        Ok(offset)
    }

    /// Commits the positions of a consumer that has a `group.id` as part of the transaction.
    pub fn send_positions(&mut self, consumer: &Consumer) -> Result<()> {
        unsafe { check(ffi::oncelog_producer_send_positions(self.0.get(), consumer.0.get())) }
    }

    /// Waits until all sent records are acknowledged.
    pub fn flush(&mut self) -> Result<()> {
        unsafe { check(ffi::oncelog_producer_flush(self.0.get())) }
    }

    /// Commits the transaction. It is safe to call again if the outcome is unknown.
    pub fn commit(&mut self) -> Result<()> {
        unsafe { check(ffi::oncelog_producer_commit(self.0.get())) }
    }

    /// Discards unsent records and aborts the transaction.
    pub fn abort(&mut self) -> Result<()> {
        unsafe { check(ffi::oncelog_producer_abort(self.0.get())) }
    }

    /// Makes the transaction durable without deciding it. It needs the setting
    /// `transaction.two.phase.commit.enable`.
    pub fn prepare(&mut self) -> Result<PreparedToken> {
        let (mut id, mut epoch) = (0, 0);
        unsafe { check(ffi::oncelog_producer_prepare(self.0.get(), &mut id, &mut epoch)) }?;
        Ok(PreparedToken { id, epoch })
    }

    /// Commits the open transaction if `token` names it, and otherwise aborts it. Pass the token
    /// that the database holds, after its commit and after every [`open`](Self::open).
    pub fn complete(&mut self, token: Option<PreparedToken>) -> Result<()> {
        let (id, epoch) = token.map_or((-1, -1), |token| (token.id, token.epoch));
        unsafe { check(ffi::oncelog_producer_complete(self.0.get(), id, epoch)) }
    }
}
