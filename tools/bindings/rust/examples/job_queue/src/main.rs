//! A job queue with a tailing worker: `job_queue COUNT` runs the jobs 0 to COUNT - 1, then prints
//! all results. Kill it at any time and start it again: each job gets exactly one result.

use oncelog::{Backend, Batch, Consumer, Log, Producer, Record, Topic};
use std::collections::HashSet;

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let count: i64 = std::env::args().nth(1).ok_or("usage: job_queue COUNT")?.parse()?;

    // Opening blocks, so do it before starting other tasks.
    let backend = Backend::open_at("data", &[Topic::new("jobs"), Topic::new("results")])?;
    let jobs = backend.store.find_log("jobs", 0)?;
    let producer = backend.open_producer(&[("transactional.id", "worker")])?;
    let settings = [("group.id", "workers"), ("max.poll.records", "4")];
    let consumer = backend.subscribe(&["jobs"], &settings)?;

    let worker = Worker { consumer, producer, tried: HashSet::new() };
    tokio::try_join!(submit(jobs, count), worker.run(count))?;
    print_results(&backend)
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
                    self.producer.abort_async().await?; // the next poll returns the same jobs
                }
            }
        }
        Ok(())
    }

    /// Commits the results and the consumer's position together, or neither.
    async fn run_next_jobs(&mut self) -> Result<Vec<i64>> {
        self.producer.begin_with_async(&self.consumer).await?;
        let jobs = self.consumer.poll_async().await?;
        let mut finished = Vec::new();
        for job in jobs.into_iter().map(|job| job.record) {
            let result = execute(&job, self.tried.insert(job.offset))?;
            self.producer.send_to_async("results", &Record::new(&result)).await?;
            finished.push(job.offset);
        }
        self.producer.commit_async().await?;
        Ok(finished)
    }
}

/// Stands for the real work. Every seventh job fails at its first attempt.
fn execute(job: &Record, is_first_attempt: bool) -> Result<String> {
    let name = job.value_str()?;
    if is_first_attempt && job.offset % 7 == 6 {
        return Err(format!("{name} failed").into());
    }
    Ok(format!("result of {name}"))
}

fn print_results(backend: &Backend) -> Result<()> {
    let mut reader = backend.subscribe(&["results"], &[])?;
    loop {
        let results = reader.poll(std::time::Duration::ZERO)?;
        if results.is_empty() {
            return Ok(());
        }
        for result in results {
            println!("{}", result.record.value_str()?);
        }
    }
}
