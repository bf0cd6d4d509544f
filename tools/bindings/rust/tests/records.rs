//! Records without batches, conditional and atomic appends, and user data.
#![forbid(unsafe_code)]

use oncelog::*;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::task::{Context, Poll, Wake};
use std::{fs, path::PathBuf, pin::pin, process, sync::Arc, thread};

struct Directory(PathBuf);

impl Directory {
    fn new(name: &str) -> Self {
        Self(format!("{}/{}-{name}", env!("CARGO_TARGET_TMPDIR"), process::id()).into())
    }

    fn open(&self) -> Result<(Backend, Log, Log)> {
        let backend = Backend::open_at(&self.0, &[Topic::new("t"), Topic::new("u")])?;
        let (log, other) = (backend.store.find_log("t", 0)?, backend.store.find_log("u", 0)?);
        Ok((backend, log, other))
    }
}

impl Drop for Directory {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

fn block_on<T>(future: impl Future<Output = T> + Send) -> T {
    struct Unpark(thread::Thread);
    impl Wake for Unpark {
        fn wake(self: Arc<Self>) {
            self.0.unpark();
        }
    }
    let (waker, mut future) = (Arc::new(Unpark(thread::current())).into(), pin!(future));
    loop {
        match future.as_mut().poll(&mut Context::from_waker(&waker)) {
            Poll::Ready(outcome) => return outcome,
            Poll::Pending => thread::park(),
        }
    }
}

fn collect(values: &mut String, record: &Record) -> bool {
    values.push_str(record.value_str().unwrap());
    true
}

fn values(log: &Log, options: ReadOptions) -> Result<String> {
    let mut values = String::new();
    log.read(options, |record| collect(&mut values, record))?;
    Ok(values)
}

fn assert_conflict<T>(outcome: Result<T>, log: &Log, end: i64) {
    let error = outcome.err().expect("a conflict");
    let expected = (ErrorKind::OffsetConflict, Some(end), log.directory().ok());
    assert_eq!((error.kind, error.offset, error.path), expected);
}

#[test]
fn records_keep_their_own_headers_and_nulls() -> Result<()> {
    let directory = Directory::new("headers");
    let (_backend, log, _) = directory.open()?;
    let header = |key, value| Header { key, value };
    let headers =
        [vec![header(b"a", None), header(b"", Some(b""))], vec![], vec![header(b"c", Some(b"x"))]];
    let record = |(offset, headers)| Record {
        offset,
        timestamp_ms: 5,
        key: Some(b""),
        value: None,
        headers,
    };
    let records: Vec<_> = (0..).zip(headers).map(record).collect();
    log.append_records(&records)?;

    let mut expected = records.iter();
    let next = log.read(ReadOptions::new(), |record| {
        assert_eq!(Some(record), expected.next());
        true
    })?;

    assert_eq!((next, expected.len()), (3, 0));
    Ok(())
}

#[test]
fn each_option_narrows_a_read() -> Result<()> {
    let directory = Directory::new("options");
    let (_backend, log, _) = directory.open()?;
    log.append_record(&Record::new("a"))?;
    block_on(log.append_records_async(&["b", "c", "d"].map(Record::new)))?;
    let all = ReadOptions::new();

    assert_eq!(values(&log, all.from(1).end(3))?, "bc");
    assert_eq!(values(&log, all.last(3).count(1))?, "b");
    assert_eq!(values(&log, all.last(usize::MAX))?, "abcd");
    for nothing in [all.end(0), all.count(0), all.last(0)] {
        assert_eq!(values(&log, nothing)?, "");
    }
    assert_eq!(log.read(all, |_| false)?, 1);
    assert_eq!(values(&log, all.from(9)).unwrap_err().kind, ErrorKind::OffsetOutOfRange);
    assert_eq!(block_on(log.read_async(all.last(2), String::new(), collect))?, ("cd".into(), 4));
    Ok(())
}

#[test]
fn a_read_skips_aborted_records_unless_it_is_uncommitted() -> Result<()> {
    let directory = Directory::new("aborted");
    let (backend, log, _) = directory.open()?;
    let mut producer = backend.open_producer(&[("transactional.id", "p")])?;
    producer.begin()?;
    producer.send(&log, &Record::new("x"))?;
    producer.flush()?;
    producer.abort()?;
    log.append_record(&Record::new("a"))?;

    assert_eq!(values(&log, ReadOptions::new())?, "a");
    assert_eq!(values(&log, ReadOptions::new().isolation(Isolation::ReadUncommitted))?, "xa");
    Ok(())
}

#[test]
fn a_visitors_panic_reaches_the_caller() -> Result<()> {
    let directory = Directory::new("panic");
    let (_backend, log, _) = directory.open()?;
    log.append_record(&Record::new("a"))?;
    let all = ReadOptions::new();

    let blocking = catch_unwind(AssertUnwindSafe(|| log.read(all, |_| panic!("visit"))));
    let future = log.read_async(all, (), |_, _| panic!("visit"));
    let asynchronous = catch_unwind(AssertUnwindSafe(|| block_on(future)));

    assert_eq!(blocking.unwrap_err().downcast_ref(), Some(&"visit"));
    assert_eq!(asynchronous.unwrap_err().downcast_ref(), Some(&"visit"));
    assert_eq!(values(&log, all)?, "a");
    Ok(())
}

#[test]
fn a_fetch_ends_at_its_end_offset() -> Result<()> {
    let directory = Directory::new("until");
    let (_backend, log, _) = directory.open()?;
    log.append_record(&Record::new("a"))?;
    log.append_record(&Record::new("b"))?;
    let buffer = &mut FetchBuffer::new()?;
    let (records, batches) =
        (FetchRequest::default(), BatchRequest { bytes_max: 1000, ..Default::default() });

    for (end, count) in [(0, 0), (1, 1)] {
        assert_eq!(log.fetch_until(records, end, buffer)?.records.len(), count);
        assert_eq!(block_on(log.fetch_until_async(records, end, buffer))?.records.len(), count);
        assert_eq!(log.fetch_batches_until(batches, end, buffer)?.batches.len(), count);
        assert_eq!(
            block_on(log.fetch_batches_until_async(batches, end, buffer))?.batches.len(),
            count
        );
    }
    Ok(())
}

#[test]
fn every_conditional_append_checks_the_end() -> Result<()> {
    let directory = Directory::new("conditional");
    let (_backend, log, _) = directory.open()?;
    let records = [Record::new("a")];
    let forms: [&dyn Fn(i64) -> Result<Appended>; 4] = [
        &|offset| log.append_records_at(offset, &records),
        &|offset| block_on(log.append_records_at_async(offset, &records)),
        &|offset| log.append_at(offset, Batch::new(&records)?),
        &|offset| block_on(log.append_at_async(offset, Batch::new(&records)?)),
    ];

    for (end, append_at) in (0..).zip(forms) {
        assert_eq!(append_at(end)?.first_offset, end);
        assert_conflict(append_at(0), &log, end + 1);
    }

    assert_eq!(values(&log, ReadOptions::new())?, "aaaa");
    Ok(())
}

#[test]
fn an_atomic_append_stores_all_records_or_names_the_conflict() -> Result<()> {
    let directory = Directory::new("atomic");
    let (backend, log, other) = directory.open()?;
    let (two, one) = (["a", "b"].map(Record::new), [Record::new("c")]);
    let at = |end| [AtomicAppend::new(&log, &two), AtomicAppend::new(&other, &one).at(end)];
    let offsets = |results: Vec<AtomicAppended>| -> Vec<_> {
        results.iter().map(|result| result.first_offset..result.end_offset).collect()
    };

    assert_eq!(offsets(backend.append_atomically(&at(0))?), [0..3, 0..2]);
    assert_eq!(offsets(block_on(backend.append_atomically_async(&at(2)))?), [3..6, 2..4]);
    assert_conflict(backend.append_atomically(&at(0)), &other, 4);
    assert_conflict(block_on(backend.append_atomically_async(&at(0))), &other, 4);

    assert_eq!(values(&log, ReadOptions::new())?, "abab");
    assert_eq!(values(&other, ReadOptions::new())?, "cc");
    Ok(())
}

#[test]
fn an_atomic_append_refuses_invalid_entries() -> Result<()> {
    let directory = Directory::new("invalid");
    let (backend, log, _) = directory.open()?;
    let records = [Record::new("a")];
    let valid = AtomicAppend::new(&log, &records);

    for appends in [&[][..], &[valid, valid], &[valid.at(-1)], &[AtomicAppend::new(&log, &[])]] {
        let error = backend.append_atomically(appends).unwrap_err();
        assert_eq!(error.kind, ErrorKind::InvalidArgument);
        assert_eq!(
            block_on(backend.append_atomically_async(appends)).unwrap_err().kind,
            error.kind
        );
    }
    Ok(())
}

#[test]
fn an_atomic_append_outlives_its_backend() -> Result<()> {
    let directory = Directory::new("outlives");
    let (backend, log, _) = directory.open()?;
    let pending = backend.append_atomically_async(&[AtomicAppend::new(&log, &[Record::new("a")])]);

    drop(backend);

    assert_eq!(block_on(pending)?[0].end_offset, 2);
    assert_eq!(values(&log, ReadOptions::new())?, "a");
    Ok(())
}

#[test]
fn user_data_keeps_every_byte_across_a_restart() -> Result<()> {
    let directory = Directory::new("user-data");
    let bytes: Vec<u8> = (0..=255).collect();
    let (backend, log, _) = directory.open()?;
    log.set_user_data(&bytes)?;
    assert_eq!(log.set_user_data([0; 4097]).unwrap_err().kind, ErrorKind::InvalidArgument);
    backend.close()?;

    let (_backend, log, other) = directory.open()?;

    assert_eq!((log.user_data()?, other.user_data()?), (bytes, vec![]));
    Ok(())
}
