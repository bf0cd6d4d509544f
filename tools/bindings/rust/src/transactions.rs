//! The calls of a broker for Produce and for the requests of transactional producers.

use crate::append::on_append;
use crate::continuation::{Then, future_with, resume, resume_with_status, start};
use crate::{Appended, Batch, Coordinator, Error, Log, PendingAppend, Result};
use crate::{callback, error::check, ffi, handle::c_string, pending::Pending};
use std::ffi::{CString, c_char, c_void};
use std::ptr;

/// A producer id with its epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[allow(missing_docs)]
pub struct ProducerIdentity {
    pub id: i64,
    pub epoch: i16,
}

impl ProducerIdentity {
    /// The identity in the first InitProducerId request of a producer.
    pub const NONE: Self = Self { id: -1, epoch: -1 };

    fn to_raw(self, version: TransactionVersion) -> ffi::Identity {
        ffi::Identity {
            producer_id: self.id,
            producer_epoch: self.epoch.into(),
            transaction_version: version as i32,
            ..Default::default()
        }
    }

    fn from_raw(raw: &ffi::Identity) -> Self {
        Self { id: raw.producer_id, epoch: raw.producer_epoch as i16 }
    }
}

/// The protocol of a transaction, which follows from the version of each request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TransactionVersion {
    /// The producer keeps its epoch. AddPartitionsToTxn and AddOffsetsToTxn always mean this one.
    V1 = 1,
    /// Each transaction has a new epoch.
    V2 = 2,
}

impl TransactionVersion {
    /// For a version of EndTxn or TxnOffsetCommit.
    pub fn of_request(api_version: i16) -> Self {
        if api_version >= 5 { Self::V2 } else { Self::V1 }
    }
}

/// The producer that sent a request.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs)]
pub struct TransactionalProducer {
    pub transactional_id: String,
    pub identity: ProducerIdentity,
    pub version: TransactionVersion,
}

impl TransactionalProducer {
    pub(crate) fn to_raw(&self) -> Result<(CString, ffi::Identity)> {
        Ok((c_string(&self.transactional_id)?, self.identity.to_raw(self.version)))
    }
}

/// The fields of a Produce request that apply to all its batches.
#[derive(Clone, Copy, Debug)]
pub struct ProduceOptions<'a> {
    /// Of the request.
    pub api_version: i16,
    /// Required for a transactional batch.
    pub transactional_id: Option<&'a str>,
    /// Waits for a sync even if the log has `durability=written`.
    pub durable: bool,
}

impl ProduceOptions<'_> {
    pub(crate) fn with_raw<T>(self, call: impl FnOnce(&ffi::ProduceOptions) -> T) -> Result<T> {
        let id = self.transactional_id.map(c_string).transpose()?;
        Ok(call(&ffi::ProduceOptions {
            transactional_id: optional_ptr(&id),
            api_version: self.api_version.into(),
            flags: if self.durable { ffi::APPEND_DURABLE } else { 0 },
            ..Default::default()
        }))
    }
}

fn optional_ptr(text: &Option<CString>) -> *const c_char {
    text.as_ref().map_or(ptr::null(), |text| text.as_ptr())
}

fn with_names<T>(
    partitions: &[(&str, i32)],
    call: impl FnOnce(&[ffi::Partition]) -> T,
) -> Result<T> {
    let topics = partitions.iter().map(|name| c_string(name.0)).collect::<Result<Vec<_>>>()?;
    let lend = |(topic, name): (&CString, &(&str, i32))| ffi::Partition {
        topic: topic.as_ptr(),
        partition: name.1.into(),
    };
    Ok(call(&topics.iter().zip(partitions).map(lend).collect::<Vec<_>>()))
}

unsafe extern "C" fn resume_with_identity(
    context: *mut c_void,
    error: *const ffi::Error,
    identity: *const ffi::Identity,
) {
    callback::run(|| unsafe {
        let identity = identity.as_ref().map(ProducerIdentity::from_raw);
        resume(context, identity.ok_or_else(|| Error::copy_of(error)));
    });
}

/// The requests of Kafka's clients. [`Error::response_code`](crate::Error::response_code) gives
/// the code of a response.
impl Coordinator {
    /// InitProducerId: assigns an identity, and fences the earlier producers of the transactional
    /// id. Without one, the producer is only idempotent. `current` is the identity in the request.
    pub fn init_producer(
        &self,
        transactional_id: Option<&str>,
        timeout_ms: i32,
        current: ProducerIdentity,
    ) -> Result<ProducerIdentity> {
        let id = transactional_id.map(c_string).transpose()?;
        let (current, mut next) =
            (current.to_raw(TransactionVersion::V1), ffi::Identity::default());
        unsafe {
            check(ffi::oncelog_coordinator_init_producer(
                self.raw(),
                optional_ptr(&id),
                timeout_ms,
                &current,
                &mut next,
            ))
        }?;
        Ok(ProducerIdentity::from_raw(&next))
    }

    /// The asynchronous form of [`init_producer`](Self::init_producer).
    pub async fn init_producer_async(
        &self,
        transactional_id: Option<&str>,
        timeout_ms: i32,
        current: ProducerIdentity,
    ) -> Result<ProducerIdentity> {
        let (pending, then) = future_with(self.clone());
        unsafe {
            start::<ProducerIdentity>(then, |context| {
                let id = transactional_id.map(c_string).transpose()?;
                Ok(ffi::oncelog_coordinator_init_producer_async(
                    self.raw(),
                    optional_ptr(&id),
                    timeout_ms,
                    &current.to_raw(TransactionVersion::V1),
                    resume_with_identity,
                    context,
                ))
            });
        }
        pending.await
    }

    /// AddPartitionsToTxn. If one partition does not exist, none is added.
    pub fn add_partitions(
        &self,
        producer: &TransactionalProducer,
        partitions: &[(&str, i32)],
    ) -> Result<()> {
        let (id, identity) = producer.to_raw()?;
        with_names(partitions, |names| unsafe {
            check(ffi::oncelog_coordinator_add_partitions(
                self.raw(),
                id.as_ptr(),
                &identity,
                names.as_ptr(),
                names.len(),
            ))
        })?
    }

    /// The asynchronous form of [`add_partitions`](Self::add_partitions).
    pub async fn add_partitions_async(
        &self,
        producer: &TransactionalProducer,
        partitions: &[(&str, i32)],
    ) -> Result<()> {
        let (pending, then) = future_with(self.clone());
        unsafe {
            start::<()>(then, |context| {
                let (id, identity) = producer.to_raw()?;
                with_names(partitions, |names| {
                    ffi::oncelog_coordinator_add_partitions_async(
                        self.raw(),
                        id.as_ptr(),
                        &identity,
                        names.as_ptr(),
                        names.len(),
                        resume_with_status,
                        context,
                    )
                })
            });
        }
        pending.await
    }

    /// AddOffsetsToTxn.
    pub fn add_offsets(&self, producer: &TransactionalProducer, group: &str) -> Result<()> {
        let ((id, identity), group) = (producer.to_raw()?, c_string(group)?);
        unsafe {
            check(ffi::oncelog_coordinator_add_offsets(
                self.raw(),
                id.as_ptr(),
                &identity,
                group.as_ptr(),
            ))
        }
    }

    /// The asynchronous form of [`add_offsets`](Self::add_offsets).
    pub async fn add_offsets_async(
        &self,
        producer: &TransactionalProducer,
        group: &str,
    ) -> Result<()> {
        let (pending, then) = future_with(self.clone());
        self.start_add_offsets(producer, group, then);
        pending.await
    }

    pub(crate) fn start_add_offsets(
        &self,
        producer: &TransactionalProducer,
        group: &str,
        then: Then<()>,
    ) {
        unsafe {
            start(then, |context| {
                let ((id, identity), group) = (producer.to_raw()?, c_string(group)?);
                Ok(ffi::oncelog_coordinator_add_offsets_async(
                    self.raw(),
                    id.as_ptr(),
                    &identity,
                    group.as_ptr(),
                    resume_with_status,
                    context,
                ))
            });
        }
    }

    /// One partition of a Produce request: verifies a transactional batch, and appends any batch. It
    /// refuses the internal topics, and its errors are those that Kafka returns to that version.
    pub fn produce(&self, log: &Log, batch: Batch, options: ProduceOptions) -> Result<Appended> {
        let (log, mut raw) = (log.handle.get(), ffi::AppendResult::default());
        options.with_raw(|options| unsafe {
            check(ffi::oncelog_coordinator_produce(
                self.raw(),
                log,
                batch.0.into_raw(),
                options,
                &mut raw,
            ))
        })??;
        Ok(Appended::from_raw(&raw))
    }

    /// Validates the batch and starts [`produce`](Self::produce) at once. A producer's batches are
    /// stored in call order. A full queue fails with [`Busy`](crate::ErrorKind::Busy).
    pub fn produce_async(&self, log: &Log, batch: Batch, options: ProduceOptions) -> PendingAppend {
        let (coordinator, log) = (self.raw(), log.handle.get());
        let started = options.with_raw(|options| unsafe {
            let buffer = batch.0.into_raw();
            Pending::start(|context| {
                ffi::oncelog_coordinator_produce_async(
                    coordinator,
                    log,
                    buffer,
                    options,
                    on_append,
                    context,
                )
            })
        });
        PendingAppend(started.unwrap_or_else(|error| {
            let (pending, completion) = Pending::new();
            completion.send(Err(error));
            pending
        }))
    }

    /// EndTxn: commits or aborts, and returns the identity for the next transaction. The decision is
    /// then durable, and the markers follow.
    pub fn end(&self, producer: &TransactionalProducer, commit: bool) -> Result<ProducerIdentity> {
        let ((id, identity), mut next) = (producer.to_raw()?, ffi::Identity::default());
        let outcome = if commit { ffi::COMMIT } else { ffi::ABORT };
        unsafe {
            check(ffi::oncelog_coordinator_end(
                self.raw(),
                id.as_ptr(),
                &identity,
                outcome,
                &mut next,
            ))
        }?;
        Ok(ProducerIdentity::from_raw(&next))
    }

    /// The asynchronous form of [`end`](Self::end).
    pub async fn end_async(
        &self,
        producer: &TransactionalProducer,
        commit: bool,
    ) -> Result<ProducerIdentity> {
        let (pending, then) = future_with(self.clone());
        unsafe {
            start::<ProducerIdentity>(then, |context| {
                let (id, identity) = producer.to_raw()?;
                Ok(ffi::oncelog_coordinator_end_async(
                    self.raw(),
                    id.as_ptr(),
                    &identity,
                    if commit { ffi::COMMIT } else { ffi::ABORT },
                    resume_with_identity,
                    context,
                ))
            });
        }
        pending.await
    }
}
