//! raft-engine as a peer of `oncelog bench compare --workload many-logs`.
//!
//! Each group of appends to random logs is one synced `LogBatch`. Files are prefilled, so a sync
//! writes no metadata. Prints one JSON object, like the `groups` modes of `oncelog-peers`.

use std::collections::HashMap;
use std::error::Error;
use std::fs::File;
use std::os::unix::io::AsRawFd;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use protobuf::well_known_types::BytesValue;
use raft_engine::{Config, Engine, LogBatch, MessageExt, ReadableSize};

type Outcome<T> = Result<T, Box<dyn Error>>;

const USAGE: &str = "usage: oncelog-raft-engine --dir D --logs N --group N --bytes N --ms N \
                     --values FILE --journal-mib N --prefill-mib N [--warm-up-mib N] \
                     [--cold-read LOGS]";
const INDEX_BYTES: usize = 8;
/// An entry is read with its whole `LogBatch`, so a run with a cold read writes small ones.
const COLD_READ_BATCH_ENTRIES: u64 = 16;

/// An entry is a byte string that starts with its index.
struct IndexedBytes;

impl MessageExt for IndexedBytes {
    type Entry = BytesValue;

    fn index(entry: &BytesValue) -> u64 {
        let mut index = [0; INDEX_BYTES];
        index.copy_from_slice(&entry.value[..INDEX_BYTES]);
        u64::from_le_bytes(index)
    }
}

struct Options(HashMap<String, String>);

impl Options {
    fn parse() -> Outcome<Self> {
        let mut values = HashMap::new();
        let mut words = std::env::args().skip(1);
        while let Some(name) = words.next() {
            if !name.starts_with("--") || !USAGE.split([' ', '[']).any(|known| known == name) {
                return Err(format!("unknown option {name}; {USAGE}").into());
            }
            let value = words.next().ok_or(format!("{name} needs a value"))?;
            values.insert(name, value);
        }
        Ok(Self(values))
    }

    fn text(&self, name: &str) -> Outcome<&str> {
        let value = self.0.get(name);
        Ok(value.ok_or(format!("{name} is missing; {USAGE}"))?)
    }

    fn number(&self, name: &str) -> Outcome<u64> {
        let text = self.text(name)?;
        match text.parse() {
            Ok(number) if number > 0 => Ok(number),
            _ => Err(format!("{name} {text}: expected a positive integer").into()),
        }
    }

    fn optional_number(&self, name: &str) -> Outcome<Option<u64>> {
        self.0.get(name).map(|_| self.number(name)).transpose()
    }
}

/// Reads the file of `--values`, which has lines as `oncelog bench values` prints them.
fn load_entries(options: &Options) -> Outcome<Vec<BytesValue>> {
    let (path, bytes) = (options.text("--values")?, options.number("--bytes")?);
    let lines = std::fs::read_to_string(path).map_err(|error| format!("{path}: {error}"))?;
    if lines.is_empty() || lines.lines().any(|line| line.len() as u64 != bytes) {
        return Err(format!("{path}: expected lines of {bytes} bytes").into());
    }
    let entry_of = |line: &str| {
        let mut entry = BytesValue::new();
        entry.value = format!("{line:INDEX_BYTES$}").into_bytes();
        entry
    };
    Ok(lines.lines().map(entry_of).collect())
}

struct Writer {
    engine: Engine,
    batch: LogBatch,
    entries: Vec<BytesValue>,
    next_entry: usize,
    last_indexes: Vec<u64>,
    group: u64,
    batch_entries: u64,
    random: u64,
}

impl Writer {
    fn open(options: &Options) -> Outcome<Self> {
        let file_size = ReadableSize::mb(options.number("--journal-mib")?);
        // raft-engine prefills half as many files again as its limit holds.
        let files = ReadableSize::mb(options.number("--prefill-mib")?).0 / file_size.0;
        let prefill = ReadableSize((files * 2 / 3 + 1) * file_size.0);
        let engine = Engine::open(Config {
            dir: options.text("--dir")?.to_owned(),
            batch_compression_threshold: ReadableSize(0),
            target_file_size: file_size,
            purge_threshold: ReadableSize(prefill.0 + file_size.0), // also caps the prefilled files
            enable_log_recycle: true,
            prefill_for_recycle: true,
            prefill_limit: Some(prefill),
            ..Config::default()
        })?;
        // raft-engine does not sync the prefilled files, whose writeback would slow the run.
        sync_and_evict(options.text("--dir")?)?;
        Ok(Self {
            engine,
            batch: LogBatch::default(),
            entries: load_entries(options)?,
            next_entry: 0,
            last_indexes: vec![0; options.number("--logs")? as usize],
            group: options.number("--group")?,
            batch_entries: match options.optional_number("--cold-read")? {
                Some(_) => COLD_READ_BATCH_ENTRIES,
                None => u64::MAX,
            },
            random: 1,
        })
    }

    /// Appends one group durably.
    fn commit(&mut self) -> Outcome<()> {
        for added in 0..self.group {
            if added > 0 && added % self.batch_entries == 0 {
                self.engine.write(&mut self.batch, false)?;
            }
            // xorshift64
            self.random ^= self.random << 13;
            self.random ^= self.random >> 7;
            self.random ^= self.random << 17;
            let log = self.random % self.last_indexes.len() as u64;
            let index = &mut self.last_indexes[log as usize];
            *index += 1;
            self.next_entry = (self.next_entry + 1) % self.entries.len();
            let entry = &mut self.entries[self.next_entry];
            entry.value[..INDEX_BYTES].copy_from_slice(&index.to_le_bytes());
            let entries = std::slice::from_ref(entry);
            self.batch.add_entries::<IndexedBytes>(log + 1, entries)?;
        }
        self.engine.write(&mut self.batch, true)?;
        Ok(())
    }

    /// Evicts the files once, reads `count` evenly spaced logs, and returns the figures as JSON
    /// members. An entry is read with its whole `LogBatch`, so later logs find theirs cached.
    fn read_cold_logs(&self, dir: &str, count: usize) -> Outcome<String> {
        let count = count.min(self.last_indexes.len());
        sync_and_evict(dir)?;
        let device_bytes = device_bytes_read();
        let begin = Instant::now();
        let figures_so_far = |prefix: &str, bytes: usize| {
            let ms = begin.elapsed().as_secs_f64() * 1e3;
            let device_bytes = device_bytes_read() - device_bytes;
            format!(
                ", \"{prefix}_ms\": {ms:.6}, \"{prefix}_bytes\": {bytes}, \
                 \"{prefix}_device_bytes\": {device_bytes}"
            )
        };
        let mut bytes = self.read_log(0)?;
        let first_log = figures_so_far("read", bytes);
        for i in 1..count {
            bytes += self.read_log(i * self.last_indexes.len() / count)?;
        }
        let all_logs = figures_so_far("cold", bytes);
        Ok(format!("{first_log}{all_logs}, \"cold_logs\": {count}"))
    }

    /// Returns the total size of the log's entries.
    fn read_log(&self, log: usize) -> Outcome<usize> {
        let (count, mut entries) = (self.last_indexes[log], Vec::new());
        if count > 0 {
            let group = log as u64 + 1;
            self.engine.fetch_entries_to::<IndexedBytes>(
                group,
                1,
                count + 1,
                None,
                &mut entries,
            )?;
        }
        if entries.len() as u64 != count {
            return Err(format!("read {} of {count} entries", entries.len()).into());
        }
        Ok(entries.iter().map(|entry| entry.value.len()).sum())
    }
}

fn sync_and_evict(dir: &str) -> Outcome<()> {
    for entry in std::fs::read_dir(dir)? {
        let file = File::open(entry?.path())?;
        file.sync_data()?;
        // SAFETY: the descriptor stays open during the call.
        match unsafe { libc::posix_fadvise(file.as_raw_fd(), 0, 0, libc::POSIX_FADV_DONTNEED) } {
            0 => {}
            code => return Err(std::io::Error::from_raw_os_error(code).into()),
        }
    }
    Ok(())
}

fn device_bytes_read() -> libc::c_long {
    // SAFETY: all zeros are a valid rusage, and the call keeps no pointer to it.
    unsafe {
        let mut usage = std::mem::zeroed();
        libc::getrusage(libc::RUSAGE_SELF, &mut usage);
        usage.ru_inblock * 512
    }
}

fn process_cpu_us() -> f64 {
    let mut time = libc::timespec {
        tv_sec: 0,
        tv_nsec: 0,
    };
    // SAFETY: `time` is a valid timespec, and the call keeps no pointer to it.
    unsafe { libc::clock_gettime(libc::CLOCK_PROCESS_CPUTIME_ID, &mut time) };
    time.tv_sec as f64 * 1e6 + time.tv_nsec as f64 / 1e3
}

fn run() -> Outcome<()> {
    let options = Options::parse()?;
    let duration = Duration::from_millis(options.number("--ms")?);
    let mut writer = Writer::open(&options)?;

    // The first file is not a prefilled one, so the default warm-up fills it.
    let warm_up_mib = options.optional_number("--warm-up-mib")?;
    let warm_up_bytes = warm_up_mib.unwrap_or(options.number("--journal-mib")?) << 20;
    for _ in (0..warm_up_bytes).step_by(writer.group as usize * writer.entries[0].value.len()) {
        writer.commit()?;
    }

    let mut latencies = Vec::new();
    let cpu_before = process_cpu_us();
    let begin = Instant::now();
    while latencies.is_empty() || begin.elapsed() < duration {
        let before = Instant::now();
        writer.commit()?;
        latencies.push(before.elapsed());
    }
    let appends = latencies.len() as f64 * writer.group as f64;
    let per_second = appends / begin.elapsed().as_secs_f64();
    let cpu_us = (process_cpu_us() - cpu_before) / appends;
    latencies.sort();
    let [p50, p99] = [50, 99].map(|p| latencies[(latencies.len() - 1) * p / 100].as_micros());
    let read = match options.optional_number("--cold-read")? {
        Some(logs) => writer.read_cold_logs(options.text("--dir")?, logs as usize)?,
        None => String::new(),
    };
    println!(
        "{{\"per_second\": {per_second:.1}, \"p50_us\": {p50}, \"p99_us\": {p99}, \
         \"cpu_us\": {cpu_us:.3}{read}}}"
    );
    Ok(())
}

fn main() -> ExitCode {
    match run() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("oncelog-raft-engine: {error}");
            ExitCode::from(2)
        }
    }
}
