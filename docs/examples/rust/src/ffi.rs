//! The part of `oncelog/c.h` that the example uses. bindgen can generate all of it.
use std::os::raw::{c_char, c_void};

macro_rules! opaque {
    ($($name:ident),*) => { $(#[repr(C)] pub struct $name([u8; 0]);)* };
}
opaque!(Error, Config, Store, Log, Coordinator, Producer, Page);

pub const READ_COMMITTED: i32 = 1;

#[repr(C)]
pub struct Bytes {
    pub data: *const u8,
    pub size: usize,
}

#[repr(C)]
pub struct Record {
    pub struct_size: usize,
    pub offset: i64,
    pub timestamp_ms: i64,
    pub key: Bytes,
    pub value: Bytes,
    pub headers: *const c_void,
    pub header_count: usize,
}

#[repr(C)]
pub struct FetchRequest {
    pub struct_size: usize,
    pub offset: i64,
    pub bytes_max: i64,
    pub isolation: i32,
    pub flags: u32,
}

type Listener = extern "C" fn(*mut c_void, i32, *const c_char, i32, *const c_char);

#[link(name = "oncelog_c")]
extern "C" {
    pub fn oncelog_error_message(error: *const Error) -> *const c_char;
    pub fn oncelog_error_free(error: *mut Error);
    pub fn oncelog_config_new(config: *mut *mut Config) -> *mut Error;
    pub fn oncelog_config_set(
        config: *mut Config,
        name: *const c_char,
        value: *const c_char,
    ) -> *mut Error;
    pub fn oncelog_config_free(config: *mut Config);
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
    pub fn oncelog_store_close(store: *mut Store) -> *mut Error;
    pub fn oncelog_store_free(store: *mut Store);
    pub fn oncelog_log_fetch(
        log: *mut Log,
        request: *const FetchRequest,
        page: *mut Page,
        result: *mut c_void,
    ) -> *mut Error;
    pub fn oncelog_log_free(log: *mut Log);
    pub fn oncelog_page_new(page: *mut *mut Page) -> *mut Error;
    pub fn oncelog_page_next_record(
        page: *mut Page,
        record: *mut Record,
        found: *mut i32,
    ) -> *mut Error;
    pub fn oncelog_page_free(page: *mut Page);
    pub fn oncelog_coordinator_open(
        store: *mut Store,
        config: *const Config,
        coordinator: *mut *mut Coordinator,
    ) -> *mut Error;
    pub fn oncelog_coordinator_close(coordinator: *mut Coordinator) -> *mut Error;
    pub fn oncelog_coordinator_free(coordinator: *mut Coordinator);
    pub fn oncelog_producer_open(
        coordinator: *mut Coordinator,
        offsets: *mut c_void,
        config: *const Config,
        producer: *mut *mut Producer,
    ) -> *mut Error;
    pub fn oncelog_producer_begin(producer: *mut Producer) -> *mut Error;
    pub fn oncelog_producer_send(
        producer: *mut Producer,
        log: *mut Log,
        record: *const Record,
    ) -> *mut Error;
    pub fn oncelog_producer_flush(producer: *mut Producer) -> *mut Error;
    pub fn oncelog_producer_commit(producer: *mut Producer) -> *mut Error;
    pub fn oncelog_producer_free(producer: *mut Producer);
}
