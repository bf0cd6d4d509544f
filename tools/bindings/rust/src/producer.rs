//! Producers and transactions.

use crate::exclusive::{Exclusive, Lease};
use crate::handle::{Handle, c_string, close_on_drop, config};
use crate::{Consumer, Log, OffsetStore, Record, Result, Settings, Store};
use crate::{error::check, ffi, pending::Pending};
use crate::{record::OwnedRecord, store::OpenStore, workers::Work};
use std::{ffi::CStr, sync::Arc};

#[derive(Debug)]
struct OpenCoordinator {
    handle: Arc<Handle<ffi::Coordinator>>,
    store: Arc<OpenStore>,
}

impl Drop for OpenCoordinator {
    fn drop(&mut self) {
        unsafe { close_on_drop(&self.handle, ffi::oncelog_coordinator_close, self.store.clone()) }
    }
}

/// A store's transaction coordinator, which also assigns producer ids. It closes when it, its
/// clones and its producers are dropped.
#[derive(Clone, Debug)]
pub struct Coordinator(Arc<OpenCoordinator>);

impl Coordinator {
    /// Completes decided transactions. Open the logs and the [`OffsetStore`] first.
    pub fn open(store: &Store, settings: Settings) -> Result<Self> {
        let (store, config) = (store.shared.clone(), config(settings)?);
        let handle = unsafe {
            let open = |out| ffi::oncelog_coordinator_open(store.get(), config.get(), out);
            Handle::open(ffi::oncelog_coordinator_free, open)
        }?;
        Ok(Self::new(handle, store))
    }

    pub(crate) fn new(handle: Handle<ffi::Coordinator>, store: Arc<OpenStore>) -> Self {
        Self(Arc::new(OpenCoordinator { handle: Arc::new(handle), store }))
    }

    pub(crate) fn raw(&self) -> *mut ffi::Coordinator {
        self.0.handle.get()
    }

    pub(crate) fn store(&self) -> &OpenStore {
        &self.0.store
    }

    /// Closes it at once, and reports errors. Call this before [`Store::close`].
    pub fn close(self) -> Result<()> {
        unsafe { check(ffi::oncelog_coordinator_close(self.0.handle.get())) }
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
/// Dropping it flushes if it has no `transactional.id`, which blocks. If that fails, the store
/// warns, and [`Store::close`] returns the error. An open transaction is left to its timeout or to
/// the next producer with the same `transactional.id`.
#[derive(Debug)]
pub struct Producer {
    pub(crate) handle: Arc<Exclusive<ffi::Producer>>,
    coordinator: Arc<OpenCoordinator>,
}

impl Producer {
    /// With the setting `transactional.id`, fences the previous producer and ends its transaction,
    /// unless that is prepared. `offsets` is needed only to commit a consumer's positions.
    pub fn open(
        coordinator: &Coordinator,
        offsets: Option<&OffsetStore>,
        settings: Settings,
    ) -> Result<Self> {
        let (coordinator, offsets) = (coordinator.0.clone(), OffsetStore::raw(offsets));
        let (owner, config) = (coordinator.handle.get(), config(settings)?);
        let handle = unsafe {
            let open = |out| ffi::oncelog_producer_open(owner, offsets, config.get(), out);
            Handle::open(ffi::oncelog_producer_free, open)
        }?;
        Ok(Self { handle: Arc::new(Exclusive::new(handle)), coordinator })
    }

    /// Begins a transaction. It does no I/O.
    pub fn begin(&mut self) -> Result<()> {
        unsafe { check(ffi::oncelog_producer_begin(self.handle.lease().get())) }
    }

    /// Begins a transaction whose input comes from `consumer`, which needs a `group.id`. The commit
    /// includes its positions, so process every polled record first. An abort, or dropping the
    /// producer, rewinds it.
    ///
    /// Records borrow their consumer, so call this before the poll. The transaction's timeout
    /// starts only with its first write.
    pub fn begin_with(&mut self, consumer: &Consumer) -> Result<()> {
        begin_with(self.handle.lease(), consumer.handle.lease())
    }

    /// The asynchronous form of [`begin_with`](Self::begin_with).
    pub async fn begin_with_async(&mut self, consumer: &Consumer) -> Result<()> {
        self.run_with(consumer, begin_with).await
    }

    /// Sends a record. With `linger.ms` or in a transaction, a flush or commit acknowledges it.
    pub fn send(&mut self, log: &Log, record: &Record) -> Result<()> {
        send(self.handle.lease(), log, record)
    }

    /// The asynchronous form of [`send`](Self::send). It is ready at its first poll if the record
    /// only joins a batch, and no earlier call is still running.
    pub async fn send_async(&mut self, log: &Log, record: &Record<'_>) -> Result<()> {
        let producer = self.handle.lease_async().await;
        if try_send(&producer, log, record)? {
            return Ok(());
        }
        let (log, record) = (log.clone(), OwnedRecord::copy_of(record));
        self.hand_over(move || send(producer, &log, &record.borrow())).await
    }

    /// As [`send`](Self::send), to the partition that Kafka's Java client chooses for the key.
    pub fn send_to(&mut self, topic: &str, record: &Record) -> Result<()> {
        send_to(self.handle.lease(), &c_string(topic)?, record)
    }

    /// The asynchronous form of [`send_to`](Self::send_to).
    pub async fn send_to_async(&mut self, topic: &str, record: &Record<'_>) -> Result<()> {
        let topic = c_string(topic)?;
        let producer = self.handle.lease_async().await;
        if try_send_to(&producer, &topic, record)? {
            return Ok(());
        }
        let record = OwnedRecord::copy_of(record);
        self.hand_over(move || send_to(producer, &topic, &record.borrow())).await
    }

    /// Sends a record, waits for its acknowledgement and returns its offset.
    pub fn send_and_wait(&mut self, log: &Log, record: &Record) -> Result<i64> {
        send_and_wait(self.handle.lease(), log, record)
    }

    /// The asynchronous form of [`send_and_wait`](Self::send_and_wait).
    pub async fn send_and_wait_async(&mut self, log: &Log, record: &Record<'_>) -> Result<i64> {
        let (log, record) = (log.clone(), OwnedRecord::copy_of(record));
        self.run(move |producer| send_and_wait(producer, &log, &record.borrow())).await
    }

    /// Commits the positions of a consumer that has a `group.id` as part of the transaction.
    pub fn send_positions(&mut self, consumer: &Consumer) -> Result<()> {
        send_positions(self.handle.lease(), consumer.handle.lease())
    }

    /// The asynchronous form of [`send_positions`](Self::send_positions).
    pub async fn send_positions_async(&mut self, consumer: &Consumer) -> Result<()> {
        self.run_with(consumer, send_positions).await
    }

    /// The same for `offset`, the next one to process, in one of the consumer's partitions.
    pub fn send_position_at(
        &mut self,
        consumer: &Consumer,
        topic: &str,
        partition: i32,
        offset: i64,
    ) -> Result<()> {
        let topic = c_string(topic)?;
        send_position_at(self.handle.lease(), consumer.handle.lease(), &topic, partition, offset)
    }

    /// The asynchronous form of [`send_position_at`](Self::send_position_at).
    pub async fn send_position_at_async(
        &mut self,
        consumer: &Consumer,
        topic: &str,
        partition: i32,
        offset: i64,
    ) -> Result<()> {
        let topic = c_string(topic)?;
        let send = move |producer, consumer| {
            send_position_at(producer, consumer, &topic, partition, offset)
        };
        self.run_with(consumer, send).await
    }

    /// Waits until all sent records are acknowledged.
    pub fn flush(&mut self) -> Result<()> {
        unsafe { check(ffi::oncelog_producer_flush(self.handle.lease().get())) }
    }

    /// The asynchronous form of [`flush`](Self::flush).
    pub async fn flush_async(&mut self) -> Result<()> {
        self.run(|producer| unsafe { check(ffi::oncelog_producer_flush(producer.get())) }).await
    }

    /// Commits the transaction. It is safe to call again if it fails.
    pub fn commit(&mut self) -> Result<()> {
        unsafe { check(ffi::oncelog_producer_commit(self.handle.lease().get())) }
    }

    /// The asynchronous form of [`commit`](Self::commit).
    pub async fn commit_async(&mut self) -> Result<()> {
        self.run(|producer| unsafe { check(ffi::oncelog_producer_commit(producer.get())) }).await
    }

    /// Discards unsent records and aborts the transaction. Unless it began with
    /// [`begin_with`](Self::begin_with), call [`Consumer::rewind`] on the consumer of its input.
    pub fn abort(&mut self) -> Result<()> {
        unsafe { check(ffi::oncelog_producer_abort(self.handle.lease().get())) }
    }

    /// The asynchronous form of [`abort`](Self::abort).
    pub async fn abort_async(&mut self) -> Result<()> {
        self.run(|producer| unsafe { check(ffi::oncelog_producer_abort(producer.get())) }).await
    }

    /// Makes the transaction durable without deciding it. It needs the setting
    /// `transaction.two.phase.commit.enable`.
    pub fn prepare(&mut self) -> Result<PreparedToken> {
        prepare(self.handle.lease())
    }

    /// The asynchronous form of [`prepare`](Self::prepare).
    pub async fn prepare_async(&mut self) -> Result<PreparedToken> {
        self.run(prepare).await
    }

    /// Commits the open transaction if `token` names it, and otherwise aborts it. Pass the token
    /// that the database holds, after its commit and after every [`open`](Self::open).
    pub fn complete(&mut self, token: Option<PreparedToken>) -> Result<()> {
        complete(self.handle.lease(), token)
    }

    /// The asynchronous form of [`complete`](Self::complete).
    pub async fn complete_async(&mut self, token: Option<PreparedToken>) -> Result<()> {
        self.run(move |producer| complete(producer, token)).await
    }

    async fn run<T: Send + 'static>(
        &self,
        call: impl FnOnce(Lease<ffi::Producer>) -> T + Send + 'static,
    ) -> T {
        let producer = self.handle.lease_async().await;
        self.hand_over(move || call(producer)).await
    }

    /// Others can borrow the consumer too, so its lease passes to the worker without a wait between.
    async fn run_with(
        &self,
        consumer: &Consumer,
        call: impl FnOnce(Lease<ffi::Producer>, Lease<ffi::Consumer>) -> Result<()> + Send + 'static,
    ) -> Result<()> {
        let producer = self.handle.lease_async().await;
        let consumer = consumer.handle.lease_async().await;
        self.hand_over(move || call(producer, consumer)).await
    }

    fn hand_over<T: Send + 'static>(&self, job: impl FnOnce() -> T + Send + 'static) -> Pending<T> {
        self.coordinator.store.workers.run(Work::Write, job)
    }
}

fn begin_with(producer: Lease<ffi::Producer>, consumer: Lease<ffi::Consumer>) -> Result<()> {
    unsafe { check(ffi::oncelog_producer_begin_with(producer.get(), consumer.get())) }
}

fn send(producer: Lease<ffi::Producer>, log: &Log, record: &Record) -> Result<()> {
    let (producer, log) = (producer.get(), log.handle.get());
    record.with_raw(|raw| unsafe { check(ffi::oncelog_producer_send(producer, log, raw)) })
}

fn send_to(producer: Lease<ffi::Producer>, topic: &CStr, record: &Record) -> Result<()> {
    let (producer, topic) = (producer.get(), topic.as_ptr());
    record.with_raw(|raw| unsafe { check(ffi::oncelog_producer_send_to(producer, topic, raw)) })
}

/// Never blocks. Returns whether it sent the record.
fn try_send(producer: &Lease<ffi::Producer>, log: &Log, record: &Record) -> Result<bool> {
    let (producer, log, mut is_sent) = (producer.get(), log.handle.get(), 0);
    record.with_raw(|raw| unsafe {
        check(ffi::oncelog_producer_try_send(producer, log, raw, &mut is_sent))
    })?;
    Ok(is_sent != 0)
}

fn try_send_to(producer: &Lease<ffi::Producer>, topic: &CStr, record: &Record) -> Result<bool> {
    let (producer, topic, mut is_sent) = (producer.get(), topic.as_ptr(), 0);
    record.with_raw(|raw| unsafe {
        check(ffi::oncelog_producer_try_send_to(producer, topic, raw, &mut is_sent))
    })?;
    Ok(is_sent != 0)
}

fn send_and_wait(producer: Lease<ffi::Producer>, log: &Log, record: &Record) -> Result<i64> {
    let (producer, log, mut offset) = (producer.get(), log.handle.get(), 0);
    record.with_raw(|raw| unsafe {
        check(ffi::oncelog_producer_send_and_wait(producer, log, raw, &mut offset))
    })?;
    Ok(offset)
}

fn send_positions(producer: Lease<ffi::Producer>, consumer: Lease<ffi::Consumer>) -> Result<()> {
    unsafe { check(ffi::oncelog_producer_send_positions(producer.get(), consumer.get())) }
}

fn send_position_at(
    producer: Lease<ffi::Producer>,
    consumer: Lease<ffi::Consumer>,
    topic: &CStr,
    partition: i32,
    offset: i64,
) -> Result<()> {
    let (producer, consumer, topic) = (producer.get(), consumer.get(), topic.as_ptr());
    unsafe {
        check(ffi::oncelog_producer_send_position_at(producer, consumer, topic, partition, offset))
    }
}

fn prepare(producer: Lease<ffi::Producer>) -> Result<PreparedToken> {
    let (mut id, mut epoch) = (0, 0);
    unsafe { check(ffi::oncelog_producer_prepare(producer.get(), &mut id, &mut epoch)) }?;
    Ok(PreparedToken { id, epoch })
}

fn complete(producer: Lease<ffi::Producer>, token: Option<PreparedToken>) -> Result<()> {
    let (id, epoch) = token.map_or((-1, -1), |token| (token.id, token.epoch));
    unsafe { check(ffi::oncelog_producer_complete(producer.get(), id, epoch)) }
}
