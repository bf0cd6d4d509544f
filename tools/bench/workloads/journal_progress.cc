// Journal laps from the file's header and frames.
#include "tools/bench/workloads/journal_progress.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <span>
#include <utility>
#include <vector>

#include "storage/io/unique_fd.h"
#include "storage/journal/journal_format.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

constexpr auto kLapBlockBytes = static_cast<std::size_t>(kJournalBlockBytes);
constexpr std::int64_t kFrameSampleBytes = 16 << 20;

std::string journal_in(const std::string& data_dir) {
  return text("{}/{}", data_dir, kJournalFile);
}

/// The whole blocks among the first `bytes` of a file; none if it cannot be read.
std::vector<std::byte> read_first_blocks(const std::string& path, std::int64_t bytes) {
  const UniqueFd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.valid()) return {};
  ::posix_fadvise(file.get(), 0, 0, POSIX_FADV_RANDOM);  // cached pages slow down direct writes
  std::vector<std::byte> blocks(static_cast<std::size_t>(bytes));
  const ::ssize_t count = ::pread(file.get(), blocks.data(), blocks.size(), 0);
  blocks.resize(count < 0 ? 0 : static_cast<std::size_t>(count) / kLapBlockBytes * kLapBlockBytes);
  return blocks;
}

double mean_frame_bytes(const std::string& data_dir, std::uint64_t generation) {
  const std::vector<std::byte> blocks = read_first_blocks(journal_in(data_dir), kFrameSampleBytes);
  std::int64_t frames = 0;
  std::int64_t bytes = 0;
  for (std::size_t at = kJournalDataBegin; at < blocks.size(); at += kLapBlockBytes) {
    const JournalFrameHeader frame = decode_journal_frame_header(std::span(blocks).subspan(at));
    if (frame.generation != generation) continue;
    ++frames;
    bytes += frame.bytes;
  }
  return static_cast<double>(bytes) / static_cast<double>(std::max<std::int64_t>(frames, 1));
}

}  // namespace

StoreOptions journal_store_options(const std::string& directory, std::int64_t journal_bytes) {
  return {.data_dirs = {directory},
          .open_files_max = 4096,
          .commit = CommitStrategy::kSharedJournal,
          .journal_bytes_max = journal_bytes,
          .reserve_bytes = 0};
}

JournalProgress read_journal_progress(const std::string& data_dir) {
  const std::string path = journal_in(data_dir);
  std::error_code missing;
  const std::uintmax_t size = std::filesystem::file_size(path, missing);
  if (missing) return {};
  JournalProgress progress{.file_bytes = static_cast<std::int64_t>(size)};
  const std::vector<std::byte> blocks = read_first_blocks(path, kJournalDataBegin);
  for (std::size_t at = 0; at < blocks.size(); at += kLapBlockBytes) {
    // One of the two blocks may be unwritten, or being written.
    const Result<JournalHeader> header =
        decode_journal_header(std::span(blocks).subspan(at, kLapBlockBytes));
    if (!header.ok()) continue;
    progress.generation = header->generation;
    progress.first_live_frame = std::max(progress.first_live_frame, header->start_sequence);
  }
  return progress;
}

double journal_laps_since(const std::string& data_dir, const JournalProgress& before) {
  const JournalProgress after = read_journal_progress(data_dir);
  if (after.first_live_frame <= before.first_live_frame) return 0;
  const auto frames = static_cast<double>(after.first_live_frame - before.first_live_frame);
  return frames * mean_frame_bytes(data_dir, after.generation) /
         static_cast<double>(after.file_bytes);
}

bool is_journal_warm(const Store& store, const StoreOptions& options) {
  const std::uint64_t appended = store.metrics().appended_bytes;
  if (options.journal_bytes_max == 0) {
    const std::int64_t file_bytes = read_journal_progress(options.data_dirs.front()).file_bytes;
    return std::cmp_greater_equal(appended,
                                  bytes_to_wrap(std::max(file_bytes, kFewLogsJournalBytes)));
  }
  if (std::cmp_less(appended, options.journal_bytes_max)) return false;
  return std::cmp_greater_equal(appended, 4 * options.journal_bytes_max) ||
         read_journal_progress(options.data_dirs.front()).file_bytes >= options.journal_bytes_max;
}

}  // namespace oncelog::tools::bench
