//! Needs slow_flushes.c, and one test thread. flushes_test.go counts the same flushes in Go.
#![forbid(unsafe_code)]

use oncelog::*;
use std::task::{Context, Poll, Wake};
use std::time::Duration;
use std::{env, fs, future::Future, path::Path, process, sync::Arc, thread};

/// With a pool of 32 threads, these requests would take at least 20 flushes.
const REQUESTS: usize = 640;

struct Unpark(thread::Thread);

impl Wake for Unpark {
    fn wake(self: Arc<Self>) {
        self.0.unpark();
    }
}

fn open(name: &str) -> Result<(String, Backend)> {
    let path = format!("{}/{}-{name}", env!("CARGO_TARGET_TMPDIR"), process::id());
    Backend::open_at(&path, &[Topic::new("t")]).map(|backend| (path, backend))
}

fn position(offset: i64) -> [GroupOffset; 1] {
    [GroupOffset { topic: "t".into(), offset, ..Default::default() }]
}

fn producer(id: &str, identity: ProducerIdentity) -> TransactionalProducer {
    TransactionalProducer { transactional_id: id.into(), identity, version: TransactionVersion::V1 }
}

/// Returns the result of `work`, and the number of its flushes.
fn with_slow_flushes<T>(work: impl FnOnce() -> T) -> (T, u64) {
    let counter = env::var("FLUSHES_FILE").unwrap();
    fs::write(&counter, "").unwrap();
    let result = work();
    let flushes = fs::metadata(&counter).unwrap().len();
    fs::remove_file(&counter).unwrap();
    (result, flushes)
}

fn expect_few_flushes<T, F: Future<Output = Result<T>>>(
    name: &str,
    request: impl Fn(usize) -> F,
) -> Result<Vec<T>> {
    let waker = Arc::new(Unpark(thread::current())).into();
    let mut tasks: Vec<_> = (0..REQUESTS).map(|i| (Box::pin(request(i)), None)).collect();
    let ((), flushes) = with_slow_flushes(|| loop {
        for (future, outcome) in tasks.iter_mut().filter(|task| task.1.is_none()) {
            if let Poll::Ready(ended) = future.as_mut().poll(&mut Context::from_waker(&waker)) {
                *outcome = Some(ended);
            }
        }
        if tasks.iter().all(|task| task.1.is_some()) {
            return;
        }
        thread::park();
    });
    assert!((1..20).contains(&flushes), "{REQUESTS} {name} requests took {flushes} flushes");
    tasks.into_iter().filter_map(|task| task.1).collect()
}

#[test]
fn concurrent_requests_share_their_flushes() -> Result<()> {
    let (_, backend) = open("shared")?;
    let (coordinator, offsets) = (&backend.coordinator, &backend.offsets);
    let (ids, at): (Vec<_>, _) = ((0..REQUESTS).map(|i| i.to_string()).collect(), position(1));
    expect_few_flushes("OffsetCommit", |i| offsets.commit_async(&ids[i], &at))?;
    let identities = expect_few_flushes("InitProducerId", |i| {
        coordinator.init_producer_async(Some(&ids[i]), 600_000, ProducerIdentity::NONE)
    })?;
    let all: Vec<_> = ids.iter().zip(identities).map(|(id, one)| producer(id, one)).collect();
    expect_few_flushes("AddPartitionsToTxn", |i| {
        coordinator.add_partitions_async(&all[i], &[("t", 0)])
    })?;
    expect_few_flushes("AddOffsetsToTxn", |i| coordinator.add_offsets_async(&all[i], &ids[i]))?;
    expect_few_flushes("TxnOffsetCommit", |i| {
        coordinator.commit_offsets_async(&all[i], offsets, &ids[i], &at)
    })?;
    expect_few_flushes("EndTxn", |i| coordinator.end_async(&all[i], true)).map(drop)
}

#[test]
fn a_request_completes_after_its_future_and_every_handle_are_dropped() -> Result<()> {
    let (path, backend) = open("dropped")?;
    let identity = backend.coordinator.init_producer(Some("p"), 600_000, ProducerIdentity::NONE)?;
    let writer =
        TransactionalProducer { version: TransactionVersion::V2, ..producer("p", identity) };
    with_slow_flushes(|| {
        let (waker, at) = (Arc::new(Unpark(thread::current())).into(), position(7));
        let commit = backend.coordinator.commit_offsets_async(&writer, &backend.offsets, "g", &at);
        assert!(Box::pin(commit).as_mut().poll(&mut Context::from_waker(&waker)).is_pending());
        drop(backend);
    });
    let deadline = std::time::Instant::now() + Duration::from_secs(300);
    let reopened = loop {
        assert!(std::time::Instant::now() < deadline, "the dropped store was not closed");
        thread::sleep(Duration::from_millis(10));
        if Path::new(&path).join(".kafka_cleanshutdown").exists() {
            match open("dropped") {
                Err(error) if error.kind == ErrorKind::Locked => {}
                opened => break opened?.1,
            }
        }
    };
    assert!(reopened.offsets.offsets("g")?[0].pending);
    Ok(())
}

#[test]
fn requests_fail_after_the_store_is_closed() -> Result<()> {
    fn kind<T>(future: impl Future<Output = Result<T>>) -> Option<ErrorKind> {
        let (waker, mut future) = (Arc::new(Unpark(thread::current())).into(), Box::pin(future));
        loop {
            match future.as_mut().poll(&mut Context::from_waker(&waker)) {
                Poll::Ready(outcome) => return outcome.err().map(|error| error.kind),
                Poll::Pending => thread::park(),
            }
        }
    }
    let Backend { store, offsets, coordinator, .. } = open("closed")?.1;
    let writer = producer("p", coordinator.init_producer(Some("p"), 1000, ProducerIdentity::NONE)?);
    store.close()?;
    let expected = offsets.commit("g", &position(1)).unwrap_err().kind;
    assert_eq!(kind(offsets.commit_async("g", &position(1))), Some(expected));
    let expected = coordinator.add_offsets(&writer, "g").unwrap_err().kind;
    assert_eq!(kind(coordinator.add_offsets_async(&writer, "g")), Some(expected));
    Ok(())
}
