//! The declarations of oncelog/c.h that the crate uses.

use std::ffi::{c_char, c_void};
use std::{mem, ptr, slice};

pub const APPEND_VALIDATE_IN_BACKGROUND: u32 = 4;
pub const APPEND_DURABLE: u32 = 1;
pub const APPEND_CHECK_OFFSET: u32 = 8;
pub const BATCH_IDEMPOTENT: u32 = 1;
pub const BATCH_TRANSACTIONAL: u32 = 2;
pub const FETCH_STRICT_SIZE: u32 = 1;
pub const FETCH_END_OFFSET: u32 = 32;
pub const SELECT_FROM: u64 = 1;
pub const SELECT_END: u64 = 2;
pub const SELECT_COUNT: u64 = 4;
pub const SELECT_LAST: u64 = 8;
pub const ABORT: i32 = 1;
pub const COMMIT: i32 = 2;
pub const COMMIT_ALLOW_NEGATIVE: i64 = 1;
pub const OFFSET_HAS_LEADER_EPOCH: u32 = 1;
pub const OFFSET_PENDING: u32 = 2;
pub const WAIT_READY: i32 = 0;
pub const SEEK_LATEST: i64 = -1;
pub const SEEK_EARLIEST: i64 = -2;

macro_rules! opaque {
    ($($name:ident)*) => {$(
        #[repr(C)]
        #[derive(Debug)]
        pub struct $name([u8; 0]);
    )*};
}
opaque!(Buffer Builder Config Consumer Coordinator Error Log Offsets Page Producer Store Table);

macro_rules! sized {
    ($($name:ident)*) => {$(
        impl Default for $name {
            fn default() -> Self {
                // SAFETY: the fields are integers, raw pointers and optional functions.
                Self { struct_size: size_of::<Self>(), ..unsafe { mem::zeroed() } }
            }
        }
    )*};
}
sized!(AppendOptions AppendResult BatchOptions FetchRequest FetchResult Record Watermarks);
sized!(AtomicAppend BackendOptions PartitionBatch ReadOptions Topic);
sized!(Batch GroupOffset Identity OffsetCommit ProduceOptions WaitPosition WaitRequest);

#[repr(C)]
pub struct Batch {
    pub struct_size: usize,
    pub bytes: Bytes,
    pub base_offset: i64,
    pub last_offset: i64,
    pub max_timestamp_ms: i64,
    pub producer_id: i64,
    pub producer_epoch: i32,
    pub base_sequence: i32,
    pub leader_epoch: i32,
    pub record_count: i32,
    pub codec: i32,
    pub flags: u32,
}

#[repr(C)]
pub struct GroupOffset {
    pub struct_size: usize,
    pub name: Partition,
    pub offset: i64,
    pub flags: u32,
    pub leader_epoch: i32,
    pub metadata: Bytes,
    pub commit_ms: i64,
    pub expire_ms: i64,
}

#[repr(C)]
pub struct Identity {
    pub struct_size: usize,
    pub producer_id: i64,
    pub producer_epoch: i32,
    pub transaction_version: i32,
}

#[repr(C)]
pub struct OffsetCommit {
    pub struct_size: usize,
    pub group: *const c_char,
    pub offsets: *const GroupOffset,
    pub offset_count: usize,
    pub identity: *const Identity,
    pub guard: i64,
    pub flags: i64,
}

#[repr(C)]
pub struct ProduceOptions {
    pub struct_size: usize,
    pub transactional_id: *const c_char,
    pub api_version: i32,
    pub flags: u32,
}

#[repr(C)]
pub struct PartitionBatch {
    pub struct_size: usize,
    pub log: *mut Log,
    pub buffer: *mut Buffer,
}

#[repr(C)]
pub struct WaitPosition {
    pub struct_size: usize,
    pub log: *mut Log,
    pub offset: i64,
    pub flags: i64,
}

#[repr(C)]
pub struct WaitRequest {
    pub struct_size: usize,
    pub positions: *const WaitPosition,
    pub position_count: usize,
    pub isolation: i64,
    pub timeout_ms: i64,
}

#[repr(C)]
pub struct AppendOptions {
    pub struct_size: usize,
    pub flags: u32,
    pub origin: i32,
    pub leader_epoch: i32,
    pub transaction_version: i32,
    pub guard: i64,
    pub expected_offset: i64,
}

#[repr(C)]
pub struct AtomicAppend {
    pub struct_size: usize,
    pub log: *mut Log,
    pub records: *const Record,
    pub record_count: usize,
    pub flags: u64,
    pub expected_offset: i64,
}

#[repr(C)]
#[derive(Clone, Default)]
pub struct AtomicResult {
    pub first_offset: i64,
    pub end_offset: i64,
}

#[repr(C)]
pub struct ReadOptions {
    pub struct_size: usize,
    pub flags: u64,
    pub from: i64,
    pub end: i64,
    pub count: i64,
    pub last: i64,
}

#[repr(C)]
pub struct AppendResult {
    pub struct_size: usize,
    pub first_offset: i64,
    pub last_offset: i64,
    pub log_append_time_ms: i64,
    pub log_start: i64,
    pub duplicate: i32,
    pub durable: i32,
}

#[repr(C)]
pub struct BackendOptions {
    pub struct_size: usize,
    pub topics: *const Topic,
    pub topic_count: usize,
    pub offsets_config: *const Config,
    pub coordinator_config: *const Config,
    pub listener: Option<Listener>,
    pub context: *mut c_void,
    pub queue: *mut c_void,
}

#[repr(C)]
pub struct Topic {
    pub struct_size: usize,
    pub name: *const c_char,
    pub partitions: i64,
    pub config: *const Config,
}

#[repr(C)]
pub struct BatchOptions {
    pub struct_size: usize,
    pub flags: u32,
    pub codec: i32,
    pub producer_id: i64,
    pub producer_epoch: i32,
    pub base_sequence: i32,
    pub compression_level: i64,
}

#[repr(C)]
pub struct FetchRequest {
    pub struct_size: usize,
    pub offset: i64,
    pub bytes_max: i64,
    pub isolation: i32,
    pub flags: u32,
    pub end_offset: i64,
}

#[repr(C)]
pub struct FetchResult {
    pub struct_size: usize,
    pub batch_count: usize,
    pub aborted_count: usize,
    pub next_offset: i64,
    pub log_start: i64,
    pub last_stable: i64,
    pub high_watermark: i64,
    pub log_end: i64,
    pub bytes_needed: i64,
}

#[repr(C)]
pub struct Record {
    pub struct_size: usize,
    pub offset: i64,
    pub timestamp_ms: i64,
    pub key: Bytes,
    pub value: Bytes,
    pub headers: *const Header,
    pub header_count: usize,
}

#[repr(C)]
pub struct Watermarks {
    pub struct_size: usize,
    pub log_start: i64,
    pub last_stable: i64,
    pub high_watermark: i64,
    pub durable_end: i64,
    pub log_end: i64,
    pub acknowledged_end: i64,
    pub unsynced_end: i64,
    pub local_start: i64,
    pub remote_end: i64,
}

#[repr(C)]
pub struct Partition {
    pub topic: *const c_char,
    pub partition: i64,
}

#[repr(C)]
pub struct Header {
    pub key: Bytes,
    pub value: Bytes,
}

#[repr(C)]
pub struct Bytes {
    pub data: *const c_void,
    pub size: usize,
}

impl From<Option<&[u8]>> for Bytes {
    fn from(bytes: Option<&[u8]>) -> Self {
        match bytes {
            Some(bytes) => Self { data: bytes.as_ptr().cast(), size: bytes.len() },
            None => Self { data: ptr::null(), size: 0 },
        }
    }
}

impl Bytes {
    /// # Safety
    /// The bytes are valid and unchanged for `'a`.
    pub unsafe fn borrow<'a>(&self) -> Option<&'a [u8]> {
        (!self.data.is_null())
            .then(|| unsafe { slice::from_raw_parts(self.data.cast(), self.size) })
    }
}

pub type Listener = unsafe extern "C" fn(*mut c_void, i32, *const c_char, i32, *const c_char);
type EntryVisitor = unsafe extern "C" fn(*mut c_void, Bytes, Bytes) -> i32;
type LogVisitor = unsafe extern "C" fn(*mut c_void, *const c_char, i32);
type OffsetVisitor = unsafe extern "C" fn(*mut c_void, *const GroupOffset);
type ProduceVisitor = unsafe extern "C" fn(*mut c_void, usize, *const Error, *const AppendResult);
type RecordVisitor = unsafe extern "C" fn(*mut c_void, *const Record) -> i32;
type AppendCallback = unsafe extern "C" fn(*mut c_void, *const Error, *const AppendResult);
type AtomicCallback = unsafe extern "C" fn(*mut c_void, *const Error, *const AtomicResult);
type IdentityCallback = unsafe extern "C" fn(*mut c_void, *const Error, *const Identity);
type StatusCallback = unsafe extern "C" fn(*mut c_void, *const Error);
type ValueCallback = unsafe extern "C" fn(*mut c_void, *const Error, i64);

unsafe extern "C" {
    pub fn oncelog_backend_open(
        config: *const Config,
        options: *const BackendOptions,
        store: *mut *mut Store,
        offsets: *mut *mut Offsets,
        coordinator: *mut *mut Coordinator,
    ) -> *mut Error;
    pub fn oncelog_backend_open_at(
        path: *const c_char,
        config: *const Config,
        options: *const BackendOptions,
        store: *mut *mut Store,
        offsets: *mut *mut Offsets,
        coordinator: *mut *mut Coordinator,
    ) -> *mut Error;
    pub fn oncelog_buffer_adopt(
        data: *mut c_void,
        size: usize,
        release: unsafe extern "C" fn(*mut c_void),
        context: *mut c_void,
        buffer: *mut *mut Buffer,
    ) -> *mut Error;
    pub fn oncelog_buffer_bytes(buffer: *const Buffer, bytes: *mut Bytes) -> *mut Error;
    pub fn oncelog_buffer_copy(
        data: *const c_void,
        size: usize,
        buffer: *mut *mut Buffer,
    ) -> *mut Error;
    pub fn oncelog_buffer_free(buffer: *mut Buffer);
    pub fn oncelog_builder_add(builder: *mut Builder, record: *const Record) -> *mut Error;
    pub fn oncelog_builder_finish(builder: *mut Builder, buffer: *mut *mut Buffer) -> *mut Error;
    pub fn oncelog_builder_free(builder: *mut Builder);
    pub fn oncelog_builder_new(
        options: *const BatchOptions,
        builder: *mut *mut Builder,
    ) -> *mut Error;
    pub fn oncelog_config_add_data_dir(config: *mut Config, path: *const c_char) -> *mut Error;
    pub fn oncelog_config_free(config: *mut Config);
    pub fn oncelog_config_new(config: *mut *mut Config) -> *mut Error;
    pub fn oncelog_config_set(
        config: *mut Config,
        name: *const c_char,
        value: *const c_char,
    ) -> *mut Error;
    pub fn oncelog_config_set_user_data(
        config: *mut Config,
        data: *const c_void,
        size: usize,
    ) -> *mut Error;
    pub fn oncelog_consumer_commit(consumer: *mut Consumer) -> *mut Error;
    pub fn oncelog_consumer_commit_async(
        consumer: *mut Consumer,
        done: StatusCallback,
        context: *mut c_void,
    ) -> *mut Error;
    pub fn oncelog_consumer_commit_offset(
        consumer: *mut Consumer,
        topic: *const c_char,
        partition: i32,
        offset: i64,
    ) -> *mut Error;
    pub fn oncelog_consumer_commit_offset_async(
        consumer: *mut Consumer,
        topic: *const c_char,
        partition: i32,
        offset: i64,
        done: StatusCallback,
        context: *mut c_void,
    ) -> *mut Error;
    pub fn oncelog_consumer_free(consumer: *mut Consumer);
    pub fn oncelog_consumer_open(
        store: *mut Store,
        offsets: *mut Offsets,
        names: *const Partition,
        count: usize,
        config: *const Config,
        consumer: *mut *mut Consumer,
    ) -> *mut Error;
    pub fn oncelog_consumer_poll(
        consumer: *mut Consumer,
        timeout_ms: i64,
        count: *mut usize,
    ) -> *mut Error;
    pub fn oncelog_consumer_position(
        consumer: *mut Consumer,
        topic: *const c_char,
        partition: i32,
        offset: *mut i64,
    ) -> *mut Error;
    pub fn oncelog_consumer_prefetch(consumer: *mut Consumer, ready: *mut i32) -> *mut Error;
    pub fn oncelog_consumer_record(
        consumer: *mut Consumer,
        index: usize,
        record: *mut Record,
        name: *mut Partition,
    ) -> *mut Error;
    pub fn oncelog_consumer_rewind(consumer: *mut Consumer) -> *mut Error;
    pub fn oncelog_consumer_seek(
        consumer: *mut Consumer,
        topic: *const c_char,
        partition: i32,
        offset: i64,
    ) -> *mut Error;
    pub fn oncelog_consumer_subscribe(
        store: *mut Store,
        offsets: *mut Offsets,
        topics: *const *const c_char,
        count: usize,
        config: *const Config,
        consumer: *mut *mut Consumer,
    ) -> *mut Error;
    pub fn oncelog_consumer_wait_async(
        consumer: *mut Consumer,
        done: StatusCallback,
        context: *mut c_void,
    ) -> *mut Error;
    pub fn oncelog_consumer_wake_up(consumer: *mut Consumer) -> *mut Error;
    pub fn oncelog_coordinator_add_offsets(
        coordinator: *mut Coordinator,
        transactional_id: *const c_char,
        identity: *const Identity,
        group: *const c_char,
    ) -> *mut Error;
    pub fn oncelog_coordinator_add_offsets_async(
        coordinator: *mut Coordinator,
        transactional_id: *const c_char,
        identity: *const Identity,
        group: *const c_char,
        done: StatusCallback,
        context: *mut c_void,
    ) -> *mut Error;
    pub fn oncelog_coordinator_add_partitions(
        coordinator: *mut Coordinator,
        transactional_id: *const c_char,
        identity: *const Identity,
        names: *const Partition,
        count: usize,
    ) -> *mut Error;
    pub fn oncelog_coordinator_add_partitions_async(
        coordinator: *mut Coordinator,
        transactional_id: *const c_char,
        identity: *const Identity,
        names: *const Partition,
        count: usize,
        done: StatusCallback,
        context: *mut c_void,
    ) -> *mut Error;
    pub fn oncelog_coordinator_append_atomically(
        coordinator: *mut Coordinator,
        appends: *const AtomicAppend,
        count: usize,
        results: *mut AtomicResult,
    ) -> *mut Error;
    pub fn oncelog_coordinator_append_atomically_async(
        coordinator: *mut Coordinator,
        appends: *const AtomicAppend,
        count: usize,
        done: AtomicCallback,
        context: *mut c_void,
    ) -> *mut Error;
    pub fn oncelog_coordinator_close(coordinator: *mut Coordinator) -> *mut Error;
    pub fn oncelog_coordinator_end(
        coordinator: *mut Coordinator,
        transactional_id: *const c_char,
        identity: *const Identity,
        outcome: i32,
        next: *mut Identity,
    ) -> *mut Error;
    pub fn oncelog_coordinator_end_async(
        coordinator: *mut Coordinator,
        transactional_id: *const c_char,
        identity: *const Identity,
        outcome: i32,
        done: IdentityCallback,
        context: *mut c_void,
    ) -> *mut Error;
    pub fn oncelog_coordinator_free(coordinator: *mut Coordinator);
    pub fn oncelog_coordinator_init_producer(
        coordinator: *mut Coordinator,
        transactional_id: *const c_char,
        timeout_ms: i32,
        expected: *const Identity,
        identity: *mut Identity,
    ) -> *mut Error;
    pub fn oncelog_coordinator_init_producer_async(
        coordinator: *mut Coordinator,
        transactional_id: *const c_char,
        timeout_ms: i32,
        expected: *const Identity,
        done: IdentityCallback,
        context: *mut c_void,
    ) -> *mut Error;
    pub fn oncelog_coordinator_open(
        store: *mut Store,
        config: *const Config,
        coordinator: *mut *mut Coordinator,
    ) -> *mut Error;
    pub fn oncelog_coordinator_produce(
        coordinator: *mut Coordinator,
        log: *mut Log,
        buffer: *mut Buffer,
        options: *const ProduceOptions,
        result: *mut AppendResult,
    ) -> *mut Error;
    pub fn oncelog_coordinator_produce_all(
        coordinator: *mut Coordinator,
        batches: *const PartitionBatch,
        count: usize,
        options: *const ProduceOptions,
        visit: ProduceVisitor,
        context: *mut c_void,
    ) -> *mut Error;
    pub fn oncelog_coordinator_produce_all_async(
        coordinator: *mut Coordinator,
        batches: *const PartitionBatch,
        count: usize,
        options: *const ProduceOptions,
        visit: ProduceVisitor,
        done: StatusCallback,
        context: *mut c_void,
    ) -> *mut Error;
    pub fn oncelog_coordinator_produce_async(
        coordinator: *mut Coordinator,
        log: *mut Log,
        buffer: *mut Buffer,
        options: *const ProduceOptions,
        done: AppendCallback,
        context: *mut c_void,
    ) -> *mut Error;
    pub fn oncelog_coordinator_verify(
        coordinator: *mut Coordinator,
        transactional_id: *const c_char,
        identity: *const Identity,
        names: *const Partition,
        count: usize,
    ) -> *mut Error;
    pub fn oncelog_coordinator_verify_async(
        coordinator: *mut Coordinator,
        transactional_id: *const c_char,
        identity: *const Identity,
        names: *const Partition,
        count: usize,
        done: StatusCallback,
        context: *mut c_void,
    ) -> *mut Error;
    pub fn oncelog_error_code(error: *const Error) -> i32;
    pub fn oncelog_error_errno(error: *const Error) -> i32;
    pub fn oncelog_error_free(error: *mut Error);
    pub fn oncelog_error_kafka_code(error: *const Error) -> i32;
    pub fn oncelog_error_message(error: *const Error) -> *const c_char;
    pub fn oncelog_error_offset(error: *const Error) -> i64;
    pub fn oncelog_error_path(error: *const Error) -> *const c_char;
    pub fn oncelog_error_position(error: *const Error) -> i64;
    pub fn oncelog_log_append(
        log: *mut Log,
        buffer: *mut Buffer,
        options: *const AppendOptions,
        result: *mut AppendResult,
    ) -> *mut Error;
    pub fn oncelog_log_append_async(
        log: *mut Log,
        buffer: *mut Buffer,
        options: *const AppendOptions,
        done: AppendCallback,
        context: *mut c_void,
    ) -> *mut Error;
    pub fn oncelog_log_append_records(
        log: *mut Log,
        records: *const Record,
        count: usize,
        options: *const AppendOptions,
        result: *mut AppendResult,
    ) -> *mut Error;
    pub fn oncelog_log_append_records_async(
        log: *mut Log,
        records: *const Record,
        count: usize,
        options: *const AppendOptions,
        done: AppendCallback,
        context: *mut c_void,
    ) -> *mut Error;
    pub fn oncelog_log_cancel_wait(log: *mut Log, id: u64) -> *mut Error;
    pub fn oncelog_log_close(log: *mut Log) -> *mut Error;
    pub fn oncelog_log_configure(log: *mut Log, config: *const Config) -> *mut Error;
    pub fn oncelog_log_delete_records(
        log: *mut Log,
        offset: i64,
        log_start: *mut i64,
    ) -> *mut Error;
    pub fn oncelog_log_directory(log: *mut Log, path: *mut *mut Buffer) -> *mut Error;
    pub fn oncelog_log_fetch(
        log: *mut Log,
        request: *const FetchRequest,
        page: *mut Page,
        result: *mut FetchResult,
    ) -> *mut Error;
    pub fn oncelog_log_flush(log: *mut Log) -> *mut Error;
    pub fn oncelog_log_flush_async(
        log: *mut Log,
        done: StatusCallback,
        context: *mut c_void,
    ) -> *mut Error;
    pub fn oncelog_log_free(log: *mut Log);
    pub fn oncelog_log_offset_for_timestamp(
        log: *mut Log,
        timestamp_ms: i64,
        isolation: i32,
        offset: *mut i64,
        found_ms: *mut i64,
    ) -> *mut Error;
    pub fn oncelog_log_read(
        log: *mut Log,
        options: *const ReadOptions,
        isolation: i32,
        visit: RecordVisitor,
        context: *mut c_void,
        next_offset: *mut i64,
    ) -> *mut Error;
    pub fn oncelog_log_timed_wait(
        log: *mut Log,
        offset: i64,
        isolation: i32,
        timeout_ms: i64,
        outcome: *mut i32,
    ) -> *mut Error;
    pub fn oncelog_log_timed_wait_async(
        log: *mut Log,
        offset: i64,
        isolation: i32,
        timeout_ms: i64,
        done: ValueCallback,
        context: *mut c_void,
        id: *mut u64,
    ) -> *mut Error;
    pub fn oncelog_log_truncate(log: *mut Log, offset: i64) -> *mut Error;
    pub fn oncelog_log_user_data(log: *mut Log, data: *mut *mut Buffer) -> *mut Error;
    pub fn oncelog_log_watermarks(log: *mut Log, watermarks: *mut Watermarks) -> *mut Error;
    pub fn oncelog_offsets_commit_many(
        offsets: *mut Offsets,
        commit: *const OffsetCommit,
    ) -> *mut Error;
    pub fn oncelog_offsets_commit_many_async(
        offsets: *mut Offsets,
        commit: *const OffsetCommit,
        done: StatusCallback,
        context: *mut c_void,
    ) -> *mut Error;
    pub fn oncelog_offsets_delete_consumed(
        offsets: *mut Offsets,
        topic: *const c_char,
        groups: *const *const c_char,
        count: usize,
    ) -> *mut Error;
    pub fn oncelog_offsets_free(offsets: *mut Offsets);
    pub fn oncelog_offsets_list(
        offsets: *mut Offsets,
        group: *const c_char,
        flags: u32,
        visit: OffsetVisitor,
        context: *mut c_void,
    ) -> *mut Error;
    pub fn oncelog_offsets_open(
        store: *mut Store,
        config: *const Config,
        offsets: *mut *mut Offsets,
    ) -> *mut Error;
    pub fn oncelog_offsets_partition_of(
        offsets: *mut Offsets,
        group: *const c_char,
        partition: *mut i32,
    ) -> *mut Error;
    pub fn oncelog_offsets_start_verification(
        offsets: *mut Offsets,
        group: *const c_char,
        identity: *const Identity,
        guard: *mut i64,
    ) -> *mut Error;
    pub fn oncelog_page_aborted(
        page: *const Page,
        index: usize,
        producer_id: *mut i64,
        first_offset: *mut i64,
    ) -> *mut Error;
    pub fn oncelog_page_batch(page: *const Page, index: usize, batch: *mut Batch) -> *mut Error;
    pub fn oncelog_page_free(page: *mut Page);
    pub fn oncelog_page_new(page: *mut *mut Page) -> *mut Error;
    pub fn oncelog_page_next_record(
        page: *mut Page,
        record: *mut Record,
        found: *mut i32,
    ) -> *mut Error;
    pub fn oncelog_producer_abort(producer: *mut Producer) -> *mut Error;
    pub fn oncelog_producer_begin(producer: *mut Producer) -> *mut Error;
    pub fn oncelog_producer_begin_with(
        producer: *mut Producer,
        consumer: *mut Consumer,
    ) -> *mut Error;
    pub fn oncelog_producer_commit(producer: *mut Producer) -> *mut Error;
    pub fn oncelog_producer_complete(
        producer: *mut Producer,
        token_id: i64,
        token_epoch: i32,
    ) -> *mut Error;
    pub fn oncelog_producer_flush(producer: *mut Producer) -> *mut Error;
    pub fn oncelog_producer_free(producer: *mut Producer);
    pub fn oncelog_producer_open(
        coordinator: *mut Coordinator,
        offsets: *mut Offsets,
        config: *const Config,
        producer: *mut *mut Producer,
    ) -> *mut Error;
    pub fn oncelog_producer_prepare(
        producer: *mut Producer,
        token_id: *mut i64,
        token_epoch: *mut i32,
    ) -> *mut Error;
    pub fn oncelog_producer_send(
        producer: *mut Producer,
        log: *mut Log,
        record: *const Record,
    ) -> *mut Error;
    pub fn oncelog_producer_send_to(
        producer: *mut Producer,
        topic: *const c_char,
        record: *const Record,
    ) -> *mut Error;
    pub fn oncelog_producer_try_send(
        producer: *mut Producer,
        log: *mut Log,
        record: *const Record,
        is_sent: *mut i32,
    ) -> *mut Error;
    pub fn oncelog_producer_try_send_to(
        producer: *mut Producer,
        topic: *const c_char,
        record: *const Record,
        is_sent: *mut i32,
    ) -> *mut Error;
    pub fn oncelog_producer_send_and_wait(
        producer: *mut Producer,
        log: *mut Log,
        record: *const Record,
        offset: *mut i64,
    ) -> *mut Error;
    pub fn oncelog_producer_send_position_at(
        producer: *mut Producer,
        consumer: *mut Consumer,
        topic: *const c_char,
        partition: i32,
        offset: i64,
    ) -> *mut Error;
    pub fn oncelog_producer_send_positions(
        producer: *mut Producer,
        consumer: *mut Consumer,
    ) -> *mut Error;
    pub fn oncelog_response_error_of(
        code: i32,
        api_key: i16,
        api_version: i16,
        is_replicated: i32,
    ) -> i32;
    pub fn oncelog_store_close(store: *mut Store) -> *mut Error;
    pub fn oncelog_store_delete_log(
        store: *mut Store,
        topic: *const c_char,
        partition: i32,
    ) -> *mut Error;
    pub fn oncelog_store_find_log(
        store: *mut Store,
        topic: *const c_char,
        partition: i32,
        log: *mut *mut Log,
    ) -> *mut Error;
    pub fn oncelog_store_free(store: *mut Store);
    pub fn oncelog_store_list_logs(
        store: *mut Store,
        visit: LogVisitor,
        context: *mut c_void,
    ) -> *mut Error;
    pub fn oncelog_store_back_up(store: *mut Store, data_dir: *const c_char) -> *mut Error;
    pub fn oncelog_store_metrics(store: *mut Store, text: *mut *mut Buffer) -> *mut Error;
    pub fn oncelog_store_open(
        config: *const Config,
        listener: Option<Listener>,
        context: *mut c_void,
        store: *mut *mut Store,
    ) -> *mut Error;
    pub fn oncelog_store_open_log(
        store: *mut Store,
        topic: *const c_char,
        partition: i32,
        config: *const Config,
        log: *mut *mut Log,
    ) -> *mut Error;
    pub fn oncelog_store_wait_any(
        store: *mut Store,
        request: *const WaitRequest,
        outcome: *mut i32,
    ) -> *mut Error;
    pub fn oncelog_store_wait_any_async(
        store: *mut Store,
        request: *const WaitRequest,
        done: ValueCallback,
        context: *mut c_void,
        id: *mut u64,
    ) -> *mut Error;
    pub fn oncelog_table_erase(table: *mut Table, key: Bytes) -> *mut Error;
    pub fn oncelog_table_for_each(
        table: *mut Table,
        visit: EntryVisitor,
        context: *mut c_void,
    ) -> *mut Error;
    pub fn oncelog_table_free(table: *mut Table);
    pub fn oncelog_table_get(table: *mut Table, key: Bytes, value: *mut Bytes) -> *mut Error;
    pub fn oncelog_table_open(
        producer: *mut Producer,
        topic: *const c_char,
        table: *mut *mut Table,
    ) -> *mut Error;
    pub fn oncelog_table_put(table: *mut Table, key: Bytes, value: Bytes) -> *mut Error;
}
