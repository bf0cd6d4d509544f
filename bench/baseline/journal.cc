// Many files that commit at once: each synced by itself, or through a journal of bare I/O.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <mutex>
#include <random>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <liburing.h>

#include "bench/baseline/baseline.h"

namespace oncelog::baseline {
namespace {

constexpr std::int64_t kBlock = 4096;
constexpr std::int64_t kRecord = 1024;
constexpr std::int64_t kMiB = 1 << 20;

std::vector<int> open_files(const std::string& directory, std::int64_t count) {
  static_cast<void>(::mkdir(directory.c_str(), 0755));
  std::vector<int> files;
  for (std::int64_t i = 0; i < count; ++i) {
    const std::string path = directory + '/' + std::to_string(i);
    const int file = ::open(path.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    if (file < 0) fail(path);
    files.push_back(file);
  }
  return files;
}

void remove_files(const std::string& directory, std::vector<int>& files) {
  for (std::size_t i = 0; i < files.size(); ++i) {
    ::close(files[i]);
    static_cast<void>(::unlink((directory + '/' + std::to_string(i)).c_str()));
  }
  static_cast<void>(::rmdir(directory.c_str()));
}

io_uring_sqe* next_entry(io_uring& ring) {
  io_uring_sqe* entry = io_uring_get_sqe(&ring);
  if (entry == nullptr) fail("submission ring");
  return entry;
}

/// Records go to growing files at random. What waits for a file is one write and one fdatasync; all
/// files go on at the same time.
void append_files(const Arguments& arguments) {
  const std::string directory = arguments.text("dir");
  std::vector<int> files = open_files(directory, arguments.number("files", 256));
  const std::int64_t outstanding = arguments.number("outstanding", 64);
  std::vector<char> bytes(static_cast<std::size_t>(outstanding * kRecord), 'x');
  std::vector<std::int64_t> sizes(files.size());
  std::vector<std::int64_t> waiting(files.size());
  std::vector<std::int64_t> flying(files.size());
  std::vector<std::size_t> ready;
  std::mt19937_64 random(1);
  const auto add_record = [&] {
    const std::size_t file = random() % files.size();
    if (waiting[file]++ == 0 && flying[file] == 0) ready.push_back(file);
  };
  io_uring ring{};
  if (io_uring_queue_init(1024, &ring, 0) != 0) fail("io_uring");
  for (std::int64_t i = 0; i < outstanding; ++i)
    add_record();
  double acknowledged = 0;
  const std::int64_t begin = now_ns();
  const std::int64_t end = begin + arguments.number("ms", 1000) * 1'000'000;
  while (acknowledged == 0 || now_ns() < end) {
    for (const std::size_t file : ready) {
      flying[file] = std::exchange(waiting[file], 0);
      io_uring_sqe* write = next_entry(ring);
      io_uring_prep_write(write, files[file], bytes.data(),
                          static_cast<unsigned>(flying[file] * kRecord),
                          static_cast<std::uint64_t>(sizes[file]));
      write->flags |= IOSQE_IO_LINK;
      io_uring_sqe_set_data64(write, files.size());
      sizes[file] += flying[file] * kRecord;
      io_uring_sqe* sync = next_entry(ring);
      io_uring_prep_fsync(sync, files[file], IORING_FSYNC_DATASYNC);
      io_uring_sqe_set_data64(sync, file);
    }
    ready.clear();
    if (io_uring_submit_and_wait(&ring, 1) < 0) fail("io_uring");
    io_uring_cqe* done = nullptr;
    while (io_uring_peek_cqe(&ring, &done) == 0) {
      const std::size_t file = done->user_data;
      if (done->res < 0) fail("append");
      io_uring_cqe_seen(&ring, done);
      if (file == files.size()) continue;
      const std::int64_t records = std::exchange(flying[file], 0);
      acknowledged += static_cast<double>(records);
      if (waiting[file] > 0) ready.push_back(file);
      for (std::int64_t i = 0; i < records; ++i)
        add_record();
    }
  }
  const double seconds = static_cast<double>(now_ns() - begin) / 1e9;
  io_uring_queue_exit(&ring);
  remove_files(directory, files);
  std::printf("{\"per_second\": %.1f}\n", acknowledged / seconds);
}

/// The files behind a journal, written late: a thread starts their write-back and syncs them.
class LateFiles {
 public:
  LateFiles(std::vector<int>& files, std::int64_t writeback_bytes, std::int64_t sync_bytes)
      : files_(files),
        writeback_bytes_(writeback_bytes),
        sync_bytes_(sync_bytes),
        sizes_(files.size()),
        started_(files.size()),
        thread_([this] { run(); }) {}
  LateFiles(const LateFiles&) = delete;
  LateFiles& operator=(const LateFiles&) = delete;
  ~LateFiles() {
    stopping_ = true;
    thread_.join();
  }
  void append(std::size_t file, const char* record) {
    const std::int64_t at = sizes_[file].fetch_add(kRecord);
    if (::pwrite(files_[file], record, kRecord, at) != kRecord) fail("pwrite");
    written_ += kRecord;
  }

 private:
  void run() {
    std::int64_t started = 0;
    std::int64_t synced = 0;
    while (!stopping_) {
      const std::int64_t written = written_;
      if (written - synced >= sync_bytes_) {
        for (const int file : files_)
          if (::fdatasync(file) != 0) fail("fdatasync");
        synced = started = written;
      } else if (written - started >= writeback_bytes_) {
        for (std::size_t i = 0; i < files_.size(); ++i) {
          const std::int64_t size = sizes_[i];
          ::sync_file_range(files_[i], started_[i], size - started_[i], SYNC_FILE_RANGE_WRITE);
          started_[i] = size;
        }
        started = written;
      } else {
        const timespec pause{0, 1'000'000};
        ::nanosleep(&pause, nullptr);
      }
    }
  }

  std::vector<int>& files_;
  const std::int64_t writeback_bytes_;
  const std::int64_t sync_bytes_;
  std::vector<std::atomic<std::int64_t>> sizes_;
  std::vector<std::int64_t> started_;
  std::atomic<std::int64_t> written_{0};
  std::atomic<bool> stopping_{false};
  std::thread thread_;
};

/// Memory that O_DIRECT takes.
struct alignas(kBlock) Block {
  std::array<char, kBlock> bytes{};
};

int open_journal(const std::string& path, std::int64_t bytes) {
  const int file = ::open(path.c_str(), O_RDWR | O_CREAT | O_DIRECT | O_CLOEXEC, 0644);
  if (file < 0) fail(path);
  const std::vector<Block> zeros(kMiB / kBlock);
  for (std::int64_t at = 0; at < bytes; at += kMiB)
    if (::pwrite(file, zeros.data(), kMiB, at) != kMiB) fail(path);
  if (::fsync(file) != 0) fail(path);
  return file;
}

/// Records arrive at a fixed rate, for files at random. All that is due is one journal write with a
/// flush behind it, and a buffered write to each file meanwhile.
void journal_rate(const Arguments& arguments) {
  const std::string directory = arguments.text("dir");
  std::vector<int> files = open_files(directory, arguments.number("files", 1024));
  const std::string journal_path = directory + ".journal";
  const std::int64_t journal_bytes = arguments.number("journal-mib", 256) * kMiB;
  const int journal = open_journal(journal_path, journal_bytes);
  const std::int64_t group_max = kMiB / kRecord;
  std::vector<Block> blocks(kMiB / kBlock + 1);
  for (Block& block : blocks)
    block.bytes.fill('x');
  char* const frame = blocks.front().bytes.data();
  const auto rate = static_cast<double>(arguments.number("rate", 100'000));
  const double ns_each = 1e9 / rate;
  std::vector<double> micros;
  std::mt19937_64 random(1);
  io_uring ring{};
  if (io_uring_queue_init(8, &ring, 0) != 0) fail("io_uring");
  {
    LateFiles late(files, arguments.number("writeback-mib", 8) * kMiB,
                   arguments.number("sync-mib", 32) * kMiB);
    const std::int64_t begin = now_ns();
    const std::int64_t end = begin + arguments.number("ms", 10'000) * 1'000'000;
    std::int64_t position = 0;
    std::int64_t done = 0;
    for (std::int64_t now = begin; done == 0 || now < end; now = now_ns()) {
      const auto due = static_cast<std::int64_t>(static_cast<double>(now - begin) / ns_each);
      const std::int64_t count = std::min(due - done, group_max);
      if (count == 0) {
        const timespec pause{0, static_cast<long>(ns_each)};
        ::nanosleep(&pause, nullptr);
        continue;
      }
      const std::int64_t bytes = (count * kRecord + kBlock - 1) / kBlock * kBlock;
      if (position + bytes > journal_bytes) position = 0;
      io_uring_sqe* write = next_entry(ring);
      io_uring_prep_write(write, journal, frame, static_cast<unsigned>(bytes),
                          static_cast<std::uint64_t>(position));
      write->flags |= IOSQE_IO_LINK;
      io_uring_prep_fsync(next_entry(ring), journal, IORING_FSYNC_DATASYNC);
      if (io_uring_submit(&ring) < 0) fail("io_uring");
      position += bytes;
      for (std::int64_t i = 0; i < count; ++i)
        late.append(random() % files.size(), frame);
      for (int i = 0; i < 2; ++i) {
        io_uring_cqe* ended = nullptr;
        if (io_uring_wait_cqe(&ring, &ended) != 0 || ended->res < 0) fail("journal");
        io_uring_cqe_seen(&ring, ended);
      }
      const std::int64_t after = now_ns();
      for (std::int64_t i = done; i < done + count; ++i)
        micros.push_back((static_cast<double>(after - begin) - static_cast<double>(i) * ns_each) /
                         1000);
      done += count;
    }
  }
  io_uring_queue_exit(&ring);
  ::close(journal);
  static_cast<void>(::unlink(journal_path.c_str()));
  remove_files(directory, files);
  const double p50 = quantile(micros, 0.5);
  const double p99 = quantile(micros, 0.99);
  std::printf("{\"p50_us\": %.1f, \"p99_us\": %.1f, \"p9999_us\": %.1f, \"records\": %zu}\n", p50,
              p99, quantile(micros, 0.9999), micros.size());
}

}  // namespace

std::vector<Mode> journal_modes() {
  return {{"append-files", "--dir D [--files 256] [--outstanding 64] [--ms 1000]: per_second",
           append_files},
          {"journal-rate",
           "--dir D [--files 1024] [--rate 100000] [--ms 10000] [--writeback-mib 8] "
           "[--sync-mib 32] [--journal-mib 256]: p50_us, p99_us, p9999_us",
           journal_rate}};
}

}  // namespace oncelog::baseline
