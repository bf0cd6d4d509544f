// The latency of a durable write, by the state of the file's blocks.
#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "bench/baseline/baseline.h"
#include "bench/baseline/written_file.h"

namespace oncelog::baseline {
namespace {

constexpr std::int64_t kMiB = 1 << 20;

/// What is known of a file's blocks before a write reaches them.
enum class Layout { kGrowing, kAllocated, kWritten };

struct Way {
  const char* layout;
  const char* io;  // buffered or O_DIRECT
  Layout blocks;
  bool direct;
};
constexpr std::array<Way, 6> kWays{{{"growing", "buffered", Layout::kGrowing, false},
                                    {"growing", "direct", Layout::kGrowing, true},
                                    {"allocated", "buffered", Layout::kAllocated, false},
                                    {"allocated", "direct", Layout::kAllocated, true},
                                    {"written", "buffered", Layout::kWritten, false},
                                    {"written", "direct", Layout::kWritten, true}}};

/// A file that is written from front to back, a block and a flush at a time.
class Track {
 public:
  Track(const std::string& directory, const Way& way, std::int64_t bytes)
      : path_(directory + "/" + way.layout + "-" + way.io), file_bytes_(bytes) {
    if (way.blocks == Layout::kWritten) write_zeros(path_, bytes);
    const int flags = O_RDWR | O_CREAT | O_CLOEXEC | (way.direct ? O_DIRECT : 0);
    file_ = ::open(path_.c_str(), flags, 0644);
    if (file_ < 0 && errno == EINVAL) return;  // this file system has no direct I/O
    if (file_ < 0) fail(path_);
    errno = way.blocks == Layout::kAllocated ? ::posix_fallocate(file_, 0, bytes) : 0;
    if (errno != 0) fail(path_);
  }
  Track(const Track&) = delete;
  Track& operator=(const Track&) = delete;
  ~Track() {
    if (file_ >= 0) ::close(file_);
    ::unlink(path_.c_str());
  }

  bool usable() const { return file_ >= 0; }
  bool full() const { return position_ + kBlockBytes > file_bytes_; }
  void write_durably(const AlignedBytes& block) {
    const std::int64_t begin = now_ns();
    if (::pwrite(file_, block.data(), kBlockBytes, position_) != kBlockBytes) fail(path_);
    const std::int64_t written = now_ns();
    if (::fdatasync(file_) != 0) fail(path_);
    const std::int64_t end = now_ns();
    position_ += kBlockBytes;
    write_us_.push_back(static_cast<double>(written - begin) / 1000);
    flush_us_.push_back(static_cast<double>(end - written) / 1000);
    both_us_.push_back(static_cast<double>(end - begin) / 1000);
  }
  void print(const Way& way) {
    std::printf(
        "{\"layout\": \"%s\", \"io\": \"%s\", \"write_us\": %.3f, \"flush_us\": %.3f, "
        "\"p50_us\": %.3f, \"p99_us\": %.3f}",
        way.layout, way.io, quantile(write_us_, 0.5), quantile(flush_us_, 0.5),
        quantile(both_us_, 0.5), quantile(both_us_, 0.99));
  }

 private:
  const std::string path_;
  const std::int64_t file_bytes_;
  int file_ = -1;
  std::int64_t position_ = 0;
  std::vector<double> write_us_;
  std::vector<double> flush_us_;
  std::vector<double> both_us_;
};

/// The quickest of some flushes after `mib` MiB were written around the page cache since the last
/// one.
double flush_after(int file, const AlignedBytes& chunk, std::int64_t mib, int times) {
  std::vector<double> micros;
  for (int i = 0; i < times; ++i) {
    for (std::int64_t at = 0; at < mib; ++at) {
      if (::pwrite(file, chunk.data(), kMiB, at * kMiB) != kMiB) fail("write");
    }
    const std::int64_t begin = now_ns();
    if (::fdatasync(file) != 0) fail("flush");
    micros.push_back(static_cast<double>(now_ns() - begin) / 1000);
  }
  return quantile(micros, 0);  // the minimum, because outliers are scheduling noise
}

/// A cache that loses its content with the power has to write it out: the more, the longer.
void print_flushes(const std::string& directory) {
  constexpr std::int64_t kMuchMib = 128;
  const std::string path = directory + "/flush";
  write_zeros(path, kMuchMib * kMiB);
  const int file = ::open(path.c_str(), O_RDWR | O_DIRECT | O_CLOEXEC);
  if (file < 0 && errno == EINVAL) {
    std::printf("null");
  } else {
    if (file < 0) fail(path);
    const AlignedBytes chunk(kMiB);
    const double little = flush_after(file, chunk, 1, 50);
    const double much = flush_after(file, chunk, kMuchMib, 5);
    std::printf("{\"little_mib\": 1, \"little_us\": %.3f, \"much_mib\": %lld, \"much_us\": %.3f}",
                little, static_cast<long long>(kMuchMib), much);
    ::close(file);
  }
  ::unlink(path.c_str());
}

void disk(const Arguments& arguments) {
  constexpr int kTurn = 32;  // writes to one file before the next one's turn
  const std::string directory = arguments.text("dir");
  const std::int64_t file_bytes = arguments.number("file-mib", 64) * kMiB;
  const AlignedBytes block(kBlockBytes);
  std::vector<std::unique_ptr<Track>> tracks;
  for (const Way& way : kWays)
    tracks.push_back(std::make_unique<Track>(directory, way, file_bytes));
  const std::int64_t end = now_ns() + arguments.number("ms", 3000) * 1'000'000;
  for (bool all_full = false; !all_full;) {
    all_full = true;
    for (const std::unique_ptr<Track>& track : tracks) {
      for (int i = 0; i < kTurn && track->usable() && !track->full(); ++i)
        track->write_durably(block);
      all_full = all_full && (!track->usable() || track->full());
    }
    if (now_ns() >= end) break;
  }
  std::printf("{\"ways\": [");
  const char* comma = "";
  for (std::size_t i = 0; i < tracks.size(); ++i) {
    if (!tracks[i]->usable()) continue;
    std::printf("%s", std::exchange(comma, ", "));
    tracks[i]->print(kWays[i]);
  }
  tracks.clear();
  std::printf("], \"flush\": ");
  print_flushes(directory);
  std::printf("}\n");
}

}  // namespace

std::vector<Mode> disk_modes() {
  return {
      {"disk",
       "--dir D [--ms 3000] [--file-mib 64]: durable 4 KiB writes by layout and way, and flushes",
       disk}};
}

}  // namespace oncelog::baseline
