//! An embedded log with transactions, stored as Apache Kafka partition directories.
//!
//! Open a [`Backend`], and use a [`Producer`] and a [`Consumer`]. For [`Log::append_record`] and
//! [`Log::read`], a [`Store`] and its [`Log`]s are enough. An event store also uses
//! [`Log::append_records_at`] and [`Backend::append_atomically`].
//! A broker serves Kafka's clients with the requests of a [`Coordinator`] and an [`OffsetStore`],
//! [`Log::fetch_batches`] and [`Store::wait_any`].
//! [`Settings`] lists the settings, and [`ErrorKind`] the errors.
//!
//! Values can be dropped in any order. Dropping the last one that came from a store closes the
//! store cleanly, which blocks.
//!
//! # Asynchronous calls
//!
//! The functions that end in `_async` work with any executor, and do not block it. Waiting for
//! records, for an append, for an offset commit or for a coordinator's request occupies no thread.
//! Reads, and the calls of a producer, share a few threads of the store while they do I/O. A send
//! that only adds its record to a batch needs none.
//!
//! Dropping a future cancels a wait or a poll, and loses no record. Any other call that has
//! started continues, so it may still take effect. The next call on a producer waits for it.
#![deny(missing_docs, unsafe_op_in_unsafe_fn)]

mod append;
mod atomic;
mod backend;
mod backup;
mod batches;
mod callback;
mod consumer;
mod continuation;
mod error;
mod exclusive;
mod fetch;
mod ffi;
mod handle;
mod log;
mod offsets;
mod pending;
mod produce_request;
mod producer;
mod read;
mod record;
mod store;
mod table;
mod transactions;
mod workers;

pub use append::{Appended, PendingAppend};
pub use atomic::{AtomicAppend, AtomicAppended};
pub use backend::{Backend, BackendOptions, Topic};
pub use batches::{AbortedTransaction, BatchPage, BatchRequest, TimestampOffset};
pub use consumer::{ConsumedRecord, Consumer, ConsumerWaker, OffsetStore, Position};
pub use error::{Error, ErrorKind, Result};
pub use fetch::{FetchBuffer, FetchRequest, Isolation, Page};
pub use log::{Log, Watermarks};
pub use offsets::GroupOffset;
pub use producer::{Coordinator, PreparedToken, Producer};
pub use read::ReadOptions;
pub use record::{Batch, BatchOptions, Codec, Header, Record, Sequence};
pub use store::Store;
pub use table::Table;
pub use transactions::{
    ProduceOptions, ProducerIdentity, TransactionVersion, TransactionalProducer,
};

#[doc = include_str!("settings.md")]
pub type Settings<'a> = &'a [(&'a str, &'a str)];
