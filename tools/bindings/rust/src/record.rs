//! Records and encoded batches.

use crate::{Error, Result, callback, error::check, ffi, handle::Handle};
use std::ffi::c_void;

/// A record header.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Header<'a> {
    /// Normally UTF-8.
    pub key: &'a [u8],
    /// `None` differs from an empty value.
    pub value: Option<&'a [u8]>,
}

impl Header<'_> {
    fn lend(&self) -> ffi::Header {
        ffi::Header { key: Some(self.key).into(), value: self.value.into() }
    }
}

/// A record to write, or one that was read.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Record<'a> {
    /// Ignored when writing.
    pub offset: i64,
    /// Since the Unix epoch; -1 if there is none. When writing, 0 selects the current time.
    pub timestamp_ms: i64,
    /// `None` differs from an empty key.
    pub key: Option<&'a [u8]>,
    /// `None` is a tombstone.
    pub value: Option<&'a [u8]>,
    /// In order; keys may repeat.
    pub headers: Vec<Header<'a>>,
}

impl<'a> Record<'a> {
    /// A record that has only a value.
    pub fn new(value: &'a (impl AsRef<[u8]> + ?Sized)) -> Self {
        Self { value: Some(value.as_ref()), ..Self::default() }
    }

    /// The key as text, which is empty if there is none. Fails unless it is UTF-8.
    pub fn key_str(&self) -> Result<&'a str> {
        self.text("key", self.key)
    }

    /// The value as text, which is empty for a tombstone. Fails unless it is UTF-8.
    pub fn value_str(&self) -> Result<&'a str> {
        self.text("value", self.value)
    }

    fn text(&self, field: &str, bytes: Option<&'a [u8]>) -> Result<&'a str> {
        std::str::from_utf8(bytes.unwrap_or_default()).map_err(|cause| {
            Error::invalid(format!("the {field} at offset {} is not text: {cause}", self.offset))
        })
    }

    pub(crate) fn with_raw<T>(&self, call: impl FnOnce(&ffi::Record) -> T) -> T {
        let headers: Vec<_> = self.headers.iter().map(Header::lend).collect();
        call(&self.to_raw(&headers))
    }

    /// `headers` starts with those of this record.
    fn to_raw(&self, headers: &[ffi::Header]) -> ffi::Record {
        ffi::Record {
            timestamp_ms: self.timestamp_ms,
            key: self.key.into(),
            value: self.value.into(),
            headers: headers.as_ptr(),
            header_count: self.headers.len(),
            ..Default::default()
        }
    }

    /// # Safety
    /// The header array is valid now, and all keys and values for `'a`.
    pub(crate) unsafe fn from_raw(raw: &ffi::Record) -> Self {
        unsafe { Self::from_raw_reusing(raw, Vec::with_capacity(raw.header_count)) }
    }

    /// # Safety
    /// As for [`from_raw`](Self::from_raw). `headers` is empty.
    pub(crate) unsafe fn from_raw_reusing(raw: &ffi::Record, mut headers: Vec<Header<'a>>) -> Self {
        unsafe {
            headers.extend((0..raw.header_count).map(|index| {
                let ffi::Header { key, value } = &*raw.headers.add(index);
                Header { key: key.borrow().unwrap_or_default(), value: value.borrow() }
            }));
            Self {
                offset: raw.offset,
                timestamp_ms: raw.timestamp_ms,
                key: raw.key.borrow(),
                value: raw.value.borrow(),
                headers,
            }
        }
    }
}

/// An array of records for the C API. It points to the bytes of the records that it was made from.
pub(crate) struct RawRecords {
    records: Vec<ffi::Record>,
    _headers: Vec<ffi::Header>,
}

impl RawRecords {
    pub fn new(records: &[Record]) -> Self {
        let all = records.iter().flat_map(|record| &record.headers);
        let headers: Vec<_> = all.map(Header::lend).collect();
        let mut rest = &headers[..];
        let lend = |record: &Record| {
            let raw = record.to_raw(rest);
            rest = &rest[record.headers.len()..];
            raw
        };
        Self { records: records.iter().map(lend).collect(), _headers: headers }
    }

    pub fn as_ptr(&self) -> *const ffi::Record {
        self.records.as_ptr()
    }
}

/// A record to write, for a call that can outlive its arguments.
pub(crate) struct OwnedRecord {
    timestamp_ms: i64,
    key: Option<Vec<u8>>,
    value: Option<Vec<u8>>,
    headers: Vec<(Vec<u8>, Option<Vec<u8>>)>,
}

impl OwnedRecord {
    pub fn copy_of(record: &Record) -> Self {
        let copy = |bytes: Option<&[u8]>| bytes.map(<[u8]>::to_vec);
        Self {
            timestamp_ms: record.timestamp_ms,
            key: copy(record.key),
            value: copy(record.value),
            headers: record.headers.iter().map(|h| (h.key.to_vec(), copy(h.value))).collect(),
        }
    }

    pub fn borrow(&self) -> Record<'_> {
        let headers = self.headers.iter().map(|h| Header { key: &h.0, value: h.1.as_deref() });
        Record {
            offset: 0,
            timestamp_ms: self.timestamp_ms,
            key: self.key.as_deref(),
            value: self.value.as_deref(),
            headers: headers.collect(),
        }
    }
}

/// The compression of a batch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[allow(missing_docs)]
pub enum Codec {
    #[default]
    None = 0,
    Gzip = 1,
    Snappy = 2,
    Lz4 = 3,
    Zstd = 4,
}

/// Makes an append idempotent: a retry gets the original offsets, also after a crash.
///
/// Other records with a used sequence fail with
/// [`OutOfOrderSequence`](crate::ErrorKind::OutOfOrderSequence) while the log has the original, so
/// take a new id or epoch before you start at 0 again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sequence {
    /// Identifies the writer.
    pub producer_id: i64,
    /// A higher epoch fences the lower ones.
    pub producer_epoch: i16,
    /// The number of records that the writer has appended to this log in this epoch.
    pub base: i32,
}

/// Options of [`Batch::with_options`].
#[derive(Clone, Copy, Debug, Default)]
pub struct BatchOptions {
    /// The compression.
    pub codec: Codec,
    /// `None`: retries are not detected.
    pub sequence: Option<Sequence>,
}

/// Encoded records, which are appended atomically.
#[derive(Debug)]
pub struct Batch(pub(crate) Handle<ffi::Buffer>);

impl Batch {
    /// Encodes one or more records.
    pub fn new(records: &[Record]) -> Result<Self> {
        Self::with_options(records, BatchOptions::default())
    }

    /// The same with compression or a sequence.
    pub fn with_options(records: &[Record], options: BatchOptions) -> Result<Self> {
        Self::encode(records, options, ffi::BATCH_IDEMPOTENT)
    }

    /// A batch of a transaction, as a client sends it. See
    /// [`Coordinator::produce`](crate::Coordinator::produce).
    pub fn transactional(records: &[Record], codec: Codec, sequence: Sequence) -> Result<Self> {
        let options = BatchOptions { codec, sequence: Some(sequence) };
        Self::encode(records, options, ffi::BATCH_TRANSACTIONAL)
    }

    /// `flags` applies if there is a sequence.
    fn encode(records: &[Record], options: BatchOptions, flags: u32) -> Result<Self> {
        let mut raw = ffi::BatchOptions { codec: options.codec as i32, ..Default::default() };
        if let Some(sequence) = options.sequence {
            raw.flags = flags;
            raw.producer_id = sequence.producer_id;
            raw.producer_epoch = sequence.producer_epoch.into();
            raw.base_sequence = sequence.base;
        }
        unsafe {
            let builder =
                Handle::open(ffi::oncelog_builder_free, |out| ffi::oncelog_builder_new(&raw, out))?;
            for record in records {
                record.with_raw(|record| check(ffi::oncelog_builder_add(builder.get(), record)))?;
            }
            let finish = |out| ffi::oncelog_builder_finish(builder.get(), out);
            Handle::open(ffi::oncelog_buffer_free, finish).map(Self)
        }
    }

    /// Copies a batch in Kafka's format, as in a Produce request. The append validates it.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self> {
        unsafe {
            let copy = |out| ffi::oncelog_buffer_copy(bytes.as_ptr().cast(), bytes.len(), out);
            Handle::open(ffi::oncelog_buffer_free, copy).map(Self)
        }
    }

    /// As [`from_bytes`](Self::from_bytes) without the copy: takes the owner of the bytes, such as a
    /// `Vec<u8>` or a part of a network buffer. It is dropped on any thread once the log has written
    /// the batch, and must not own a value of this crate.
    pub fn from_owner<T: AsMut<[u8]> + Send + 'static>(owner: T) -> Result<Self> {
        unsafe extern "C" fn release<T>(owner: *mut c_void) {
            callback::run(|| drop(unsafe { Box::from_raw(owner.cast::<T>()) }));
        }
        let owner = Box::into_raw(Box::new(owner));
        // SAFETY: the box does not move, and nothing uses it again before `release`.
        unsafe {
            let bytes = (*owner).as_mut();
            let (data, size) = (bytes.as_mut_ptr().cast(), bytes.len());
            let adopt =
                |out| ffi::oncelog_buffer_adopt(data, size, release::<T>, owner.cast(), out);
            let adopted = Handle::open(ffi::oncelog_buffer_free, adopt);
            if adopted.is_err() {
                drop(Box::from_raw(owner));
            }
            adopted.map(Self)
        }
    }
}
