//! Commits one transaction, is killed inside a second, recovers, and reads the committed records.
//!
//! Run it with `cargo run -- data`.
mod ffi;

use ffi::*;
use std::ffi::{CStr, CString};
use std::io::Read;
use std::mem::{size_of, zeroed};
use std::process::{Command, Stdio};
use std::ptr::{null, null_mut};
use std::{env, io, slice};

type Result<T = ()> = std::result::Result<T, Box<dyn std::error::Error>>;

unsafe fn check(error: *mut Error) -> Result {
    if error.is_null() {
        return Ok(());
    }
    let message = CStr::from_ptr(oncelog_error_message(error)).to_owned();
    oncelog_error_free(error);
    Err(message.to_string_lossy().into())
}

/// An owned handle and its `_free` function. Handles can be dropped in any order.
struct Owned<T>(*mut T, unsafe extern "C" fn(*mut T));

impl<T> Drop for Owned<T> {
    fn drop(&mut self) {
        unsafe { self.1(self.0) }
    }
}

unsafe fn own<T>(
    free: unsafe extern "C" fn(*mut T),
    create: impl FnOnce(*mut *mut T) -> *mut Error,
) -> Result<Owned<T>> {
    let mut handle = null_mut();
    check(create(&mut handle))?;
    Ok(Owned(handle, free))
}

unsafe fn setting(name: &str, value: &str) -> Result<Owned<Config>> {
    let config = own(oncelog_config_free, |out| oncelog_config_new(out))?;
    let (name, value) = (CString::new(name)?, CString::new(value)?);
    check(oncelog_config_set(config.0, name.as_ptr(), value.as_ptr()))?;
    Ok(config)
}

unsafe fn begin_and_send(producer: &Owned<Producer>, log: &Owned<Log>, value: &str) -> Result {
    let mut record: Record = zeroed();
    record.struct_size = size_of::<Record>();
    (record.value.data, record.value.size) = (value.as_ptr(), value.len());
    check(oncelog_producer_begin(producer.0))?;
    check(oncelog_producer_send(producer.0, log.0, &record))?;
    check(oncelog_producer_flush(producer.0))
}

/// Prints the first page, which holds up to 1 MiB.
unsafe fn print_committed(log: &Owned<Log>) -> Result {
    let page = own(oncelog_page_free, |out| oncelog_page_new(out))?;
    let (mut request, mut record): (FetchRequest, Record) = zeroed();
    request.struct_size = size_of::<FetchRequest>();
    request.isolation = READ_COMMITTED;
    record.struct_size = size_of::<Record>();
    check(oncelog_log_fetch(log.0, &request, page.0, null_mut()))?;
    loop {
        let mut found = 0;
        check(oncelog_page_next_record(page.0, &mut record, &mut found))?;
        if found == 0 {
            return Ok(());
        }
        if !record.value.data.is_null() {
            let value = slice::from_raw_parts(record.value.data, record.value.size);
            println!("{}: {}", record.offset, String::from_utf8_lossy(value));
        }
    }
}

unsafe fn run(directory: &str, crash: bool) -> Result {
    // Opening the log recovers it. Opening the producer aborts its predecessor's transaction.
    let (config, topic) = (setting("log.dirs", directory)?, CString::new("orders")?);
    let store = own(oncelog_store_free, |out| {
        oncelog_store_open(config.0, None, null_mut(), out)
    })?;
    let log = own(oncelog_log_free, |out| {
        oncelog_store_open_log(store.0, topic.as_ptr(), 0, null(), out)
    })?;
    let coordinator = own(oncelog_coordinator_free, |out| {
        oncelog_coordinator_open(store.0, null(), out)
    })?;
    let config = setting("transactional.id", "billing")?;
    let producer = own(oncelog_producer_free, |out| {
        oncelog_producer_open(coordinator.0, null_mut(), config.0, out)
    })?;

    begin_and_send(&producer, &log, if crash { "paid" } else { "shipped" })?;
    check(oncelog_producer_commit(producer.0))?;
    if crash {
        begin_and_send(&producer, &log, "never committed")?;
        println!("ready to be killed");
        io::stdin().read_exact(&mut [0])?;
    }
    print_committed(&log)?;
    check(oncelog_coordinator_close(coordinator.0))?;
    check(oncelog_store_close(store.0))
}

fn main() -> Result {
    let directory = env::args().nth(1).ok_or("usage: recovery DIR")?;
    let crash = env::args().nth(2).as_deref() == Some("--crash");
    if !crash {
        let mut child = Command::new(env::current_exe()?)
            .args([&directory, "--crash"])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let output = child.stdout.as_mut().ok_or("no pipe")?;
        output.read_exact(&mut [0])?;
        child.kill()?;
        child.wait()?;
    }
    // SAFETY: `Owned` keeps each handle valid, and other pointers outlive the calls that use them.
    unsafe { run(&directory, crash) }
}
