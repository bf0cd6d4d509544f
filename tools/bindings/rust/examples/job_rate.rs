//! `job_rate NEW_DIRECTORY RECORDS`: the job of `oncelog bench compare --workload job`, with
//! transactions of that many 100-byte records. Prints the records per second.

use oncelog::{Backend, Position, Record, Topic};
use std::time::{Duration, Instant};

const INPUT_RECORDS: usize = 72_500;

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let argument = |n| std::env::args().nth(n).ok_or("usage: job_rate NEW_DIRECTORY RECORDS");
    let (directory, records) = (argument(1)?, argument(2)?);
    std::fs::create_dir(&directory)?;
    let topics = [Topic::new("input"), Topic::new("output")];
    let backend = Backend::open(&[&directory], &topics, &[("commit", "shared-journal")])?;
    let input = backend.store.find_log("input", 0)?;
    let output = backend.store.find_log("output", 0)?;
    let mut producer = backend.open_producer(&[("transactional.id", "job")])?;
    producer.begin()?;
    for _ in 0..INPUT_RECORDS {
        producer.send(&input, &Record::new(&[b'x'; 100]))?;
    }
    producer.commit()?;

    let settings = [("group.id", "job"), ("max.poll.records", &records)];
    let mut consumer = backend.open_consumer(&[("input", 0)], &settings)?;
    let mut copied = 0;
    for phase in ["warm-up", "measured"] {
        let (begin, before) = (Instant::now(), copied);
        while begin.elapsed() < Duration::from_secs(1) {
            if copied % INPUT_RECORDS == 0 {
                consumer.seek("input", 0, Position::Offset(0))?;
            }
            producer.begin_with(&consumer)?;
            for one in consumer.poll(Duration::ZERO)? {
                producer.send(&output, &Record::new(one.record.value.unwrap_or_default()))?;
                copied += 1;
            }
            producer.commit()?;
        }
        let rate = (copied - before) as f64 / begin.elapsed().as_secs_f64();
        println!("{phase}: {rate:.0} records/s");
    }
    Ok(backend.close()?)
}
