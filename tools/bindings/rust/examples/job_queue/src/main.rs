//! A job queue with a tailing worker: `job_queue COUNT` runs the jobs 0 to COUNT - 1, then prints
//! all results. Kill it at any time and start it again: each job gets exactly one result.

use oncelog::{Batch, Consumer, Coordinator, Log, OffsetStore, Producer, Record, Store};
use std::collections::HashSet;

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let count: i64 = std::env::args().nth(1).ok_or("usage: job_queue COUNT")?.parse()?;

    // Opening blocks, so do it before starting other tasks.
    let store = Store::open_paths(&["data"], &[])?;
    let jobs = store.open_log("jobs", 0, &[])?;
    let results = store.open_log("results", 0, &[])?;
    let offsets = OffsetStore::open(&store, &[])?;
    let coordinator = Coordinator::open(&store, &[])?;
    // Open the producer first: that aborts any transaction left by an earlier run.
    let producer = Producer::open(&coordinator, Some(&offsets), &[("transactional.id", "worker")])?;
    let settings =
        [("group.id", "workers"), ("max.poll.records", "4"), ("fail.on.data.loss", "true")];
    let consumer = Consumer::open(&store, Some(&offsets), &[("jobs", 0)], &settings)?;

    let worker = Worker { consumer, producer, results, tried: HashSet::new() };
    tokio::try_join!(submit(jobs, count), worker.run(count))?;
    print_results(&store)
} // dropping the last handle closes the store

/// A job's number is its offset, so a restart continues at the end of the log.
async fn submit(jobs: Log, count: i64) -> Result<()> {
    for number in jobs.watermarks()?.log_end..count {
        jobs.append_async(Batch::new(&[Record::new(&format!("job {number}"))])?).await?;
        println!("queued {number}");
    }
    Ok(())
}

struct Worker {
    consumer: Consumer,
    producer: Producer,
    results: Log,
    tried: HashSet<i64>,
}

impl Worker {
    async fn run(mut self, count: i64) -> Result<()> {
        while self.consumer.position("jobs", 0)? < count {
            match self.run_next_jobs().await {
                Ok(finished) => finished.iter().for_each(|number| println!("finished {number}")),
                Err(error) if error.is::<oncelog::Error>() => return Err(error),
                Err(error) => {
                    println!("retrying: {error}");
                    self.producer.abort_async().await?;
                    self.consumer.rewind_async().await?; // or the aborted jobs would be skipped
                }
            }
        }
        Ok(())
    }

    /// Commits the results and the consumer's position together, or neither.
    async fn run_next_jobs(&mut self) -> Result<Vec<i64>> {
        let jobs = self.consumer.poll_async().await?;
        self.producer.begin()?;
        let mut finished = Vec::new();
        for job in jobs.into_iter().map(|job| job.record) {
            let result = execute(&job, self.tried.insert(job.offset))?;
            self.producer.send_async(&self.results, &Record::new(&result)).await?;
            finished.push(job.offset);
        }
        self.producer.send_positions_async(&self.consumer).await?;
        self.producer.commit_async().await?;
        Ok(finished)
    }
}

/// Stands for the real work. Every seventh job fails at its first attempt.
fn execute(job: &Record, is_first_attempt: bool) -> Result<String> {
    let name = String::from_utf8_lossy(job.value.unwrap_or_default());
    if is_first_attempt && job.offset % 7 == 6 {
        return Err(format!("{name} failed").into());
    }
    Ok(format!("result of {name}"))
}

fn print_results(store: &Store) -> Result<()> {
    let mut reader = Consumer::open(store, None, &[("results", 0)], &[])?;
    loop {
        let results = reader.poll(std::time::Duration::ZERO)?;
        if results.is_empty() {
            return Ok(());
        }
        for result in results {
            println!("{}", String::from_utf8_lossy(result.record.value.unwrap_or_default()));
        }
    }
}
