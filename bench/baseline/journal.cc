// Many files that commit at once: each is synced by itself.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <random>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <liburing.h>

#include "bench/baseline/baseline.h"

namespace oncelog::baseline {
namespace {

constexpr std::int64_t kRecord = 1024;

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
  RecordValues values(outstanding * kRecord);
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
      const std::string_view bytes = values.next(static_cast<std::size_t>(flying[file] * kRecord));
      io_uring_prep_write(write, files[file], bytes.data(), static_cast<unsigned>(bytes.size()),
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

}  // namespace

std::vector<Mode> journal_modes() {
  return {{"append-files", "--dir D [--files 256] [--outstanding 64] [--ms 1000]: per_second",
           append_files}};
}

}  // namespace oncelog::baseline
