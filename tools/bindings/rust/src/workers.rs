//! A store's threads for the asynchronous forms of C functions that block.

use crate::{Error, Result, pending::Pending};
use std::sync::{Arc, Condvar, Mutex, mpsc};
use std::{collections::VecDeque, fmt, thread};

/// Reads have their own threads, because writes can wait for minutes on a full disk.
#[derive(Clone, Copy)]
pub(crate) enum Work {
    Read = 0,
    Write = 1,
}
const THREADS_MAX: [usize; 2] = [8, 32];

#[derive(Default)]
struct Queue {
    jobs: VecDeque<Box<dyn FnOnce() + Send>>,
    threads: usize,
    idle: usize,
    is_stopped: bool,
}

#[derive(Default)]
struct Pool {
    queue: Mutex<Queue>,
    changed: Condvar,
}

impl Pool {
    /// Runs jobs until the pool stops or, without `waits`, until none is left.
    fn work(&self, waits: bool) {
        let mut queue = self.queue.lock().unwrap();
        loop {
            if let Some(job) = queue.jobs.pop_front() {
                drop(queue);
                job();
                queue = self.queue.lock().unwrap();
            } else if waits && !queue.is_stopped {
                queue.idle += 1;
                queue = self.changed.wait(queue).unwrap();
                queue.idle -= 1;
            } else {
                queue.threads -= 1;
                return;
            }
        }
    }
}

pub(crate) struct Workers {
    pools: [Arc<Pool>; 2],
    /// Requests a thread for a pool. One that the caller started would inherit the caller's CPU
    /// affinity and priority.
    launcher: mpsc::SyncSender<Arc<Pool>>,
}

impl Workers {
    pub fn new() -> Result<Self> {
        let (launcher, requests) = mpsc::sync_channel::<Arc<Pool>>(THREADS_MAX.iter().sum());
        let builder = || thread::Builder::new().name("oncelog-rust".into());
        let launch = move || {
            for pool in requests {
                let shared = pool.clone();
                if builder().spawn(move || shared.work(true)).is_err() {
                    pool.work(false);
                }
            }
        };
        builder().spawn(launch).map_err(|error| Error::io("cannot start a thread", &error))?;
        Ok(Self { pools: Default::default(), launcher })
    }

    /// Drops `job`, with all that it owns, before the future is ready. Dropping the future does not
    /// cancel the job.
    pub fn run<T: Send + 'static>(
        &self,
        work: Work,
        job: impl FnOnce() -> T + Send + 'static,
    ) -> Pending<T> {
        let (pending, completion) = Pending::new();
        let pool = &self.pools[work as usize];
        let mut queue = pool.queue.lock().unwrap();
        queue.jobs.push_back(Box::new(move || completion.send(job())));
        if queue.jobs.len() > queue.idle && queue.threads < THREADS_MAX[work as usize] {
            queue.threads += 1;
            self.launcher.send(pool.clone()).expect("the launcher runs until this is dropped");
        }
        drop(queue);
        pool.changed.notify_one();
        pending
    }
}

impl Drop for Workers {
    fn drop(&mut self) {
        for pool in &self.pools {
            pool.queue.lock().unwrap().is_stopped = true;
            pool.changed.notify_all();
        }
    }
}

impl fmt::Debug for Workers {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter.write_str("Workers")
    }
}
