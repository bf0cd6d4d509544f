//! An embedded log with transactions, stored as Apache Kafka partition directories.
//!
//! [`Settings`] lists the settings, and [`ErrorKind`] the errors. A null key or value is `None`.
//!
//! Values can be dropped in any order. Dropping the last one that came from a store closes the
//! store cleanly, which blocks. To share a store or a log between threads, clone it.
//!
//! # A job
//!
//! Call [`Backend::open_at`], and use a [`Producer`], a [`Consumer`] and, for state, a [`Table`].
//! Call [`Producer::begin_with`] before each poll, so that the commit includes the position.
//! [`Backend::delete_consumed`] deletes processed input, and [`Backend::back_up`] copies the
//! running store. [`Producer::prepare`] commits together with a database.
//!
//! # An event store
//!
//! For [`Log::append_record`] and [`Log::read`], a [`Store`] and its [`Log`]s are enough.
//! [`Log::append_records_at`] appends only if the log ends at an offset, and
//! [`Backend::append_atomically`] appends to several logs. [`Log::set_user_data`] stores bytes of
//! your own with a log.
//!
//! # A broker
//!
//! | Request | Call |
//! |---|---|
//! | Produce | [`Coordinator::produce_all`], and [`Batch::from_owner`] to avoid a copy |
//! | Fetch | [`Log::fetch_batches`], [`Store::wait_any`] |
//! | ListOffsets | [`Log::offset_for_timestamp`] |
//! | InitProducerId, EndTxn | [`Coordinator::init_producer`], [`Coordinator::end`] |
//! | AddPartitionsToTxn | [`Coordinator::add_partitions`] |
//! | AddOffsetsToTxn | [`Coordinator::add_offsets`] |
//! | TxnOffsetCommit | [`Coordinator::commit_offsets`] |
//! | OffsetCommit, OffsetFetch | [`OffsetStore::commit`], [`OffsetStore::offsets`] |
//!
//! [`TransactionVersion::of_request`] gives the transaction version of EndTxn and TxnOffsetCommit,
//! and [`Error::response_code`] the error code of a response. The crate's `tests/broker.rs` runs
//! transactions through these calls.
//!
//! # Asynchronous calls
//!
//! The functions that end in `_async` work with any executor, and do not block it. Waiting for
//! records, for an append, for an offset commit or for a coordinator's request occupies no thread.
//! While they do I/O, the reads of a store share 8 threads, and the calls of its producers 32. A
//! send that only adds its record to a batch needs none.
//!
//! Dropping a future cancels a wait or a poll, and loses no record. Any other call that has
//! started continues, so it may still take effect. The next call on a producer waits for it.
//!
//! # Linking
//!
//! The crate links the static C library, or `liboncelog_c.so` with the feature `shared`. If no
//! library is installed, a crate from a git URL builds the static one, always optimized.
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
