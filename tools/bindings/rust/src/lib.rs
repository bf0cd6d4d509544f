//! An embedded log with transactions, stored as Apache Kafka partition directories.
//!
//! Open a [`Store`] and its [`Log`]s. Append and fetch batches there, or use a [`Producer`] and a
//! [`Consumer`]. Calls block unless they return a future. Values can be dropped in any order.
#![deny(missing_docs, unsafe_op_in_unsafe_fn)]

mod consumer;
mod error;
mod fetch;
mod ffi;
mod handle;
mod log;
mod pending;
mod producer;
mod record;
mod store;

pub use consumer::{ConsumedRecord, Consumer, ConsumerWaker, OffsetStore, Position};
pub use error::{Error, ErrorKind, Result};
pub use fetch::{FetchBuffer, FetchRequest, Isolation, Page};
pub use log::{Appended, Log, Watermarks};
pub use pending::PendingAppend;
pub use producer::{Coordinator, PreparedToken, Producer};
pub use record::{Batch, BatchOptions, Codec, Header, Record, Sequence};
pub use store::Store;

/// Names and values, as listed in docs/c-api.md#configuration. An unknown name is an error.
pub type Settings<'a> = &'a [(&'a str, &'a str)];
