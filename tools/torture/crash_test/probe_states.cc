// Chooses and copies the states.
#include "tools/torture/crash_test/probe_states.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>

#include "storage/io/os_error.h"
#include "tools/torture/crash_test/session.h"
#include "tools/torture/crash_test/trace/directory.h"
#include "tools/torture/crash_test/trace/owner_access.h"

namespace oncelog::crash_test {
namespace {

constexpr std::size_t kProbeSamplesMax = 4;
constexpr std::uint64_t kProbeSampleBytesMax = 16U << 20U;

Result<EntryStamps> stamp_entries(const std::string& directory) {
  const UnlockedDirectory unlocked(directory);
  ONCELOG_TRY(unlocked.status());
  EntryStamps stamps;
  for (const std::string& path : unlocked.paths()) {
    const std::string full_path = (directory + '/').append(path);
    struct statx file {};
    if (::statx(AT_FDCWD, full_path.c_str(), AT_SYMLINK_NOFOLLOW, STATX_BASIC_STATS | STATX_BTIME,
                &file) != 0)
      return os_error(errno, "cannot inspect", full_path);
    EntryStamp& stamp = stamps[path];
    stamp.identity = {file.stx_ino, file.stx_btime.tv_sec, file.stx_btime.tv_nsec};
    if (!S_ISREG(file.stx_mode)) continue;
    stamp.modified = {file.stx_mtime.tv_sec, file.stx_mtime.tv_nsec};
    stamp.bytes = file.stx_size;
  }
  return stamps;
}

}  // namespace

void ProbeStates::save_start(const std::string& work) {
  start_.directory = directory_ + "/start";
  status_ = save(work, start_);
}

void ProbeStates::save_end(const std::string& work, std::string_view lines) {
  end_.directory = directory_ + "/end";
  end_.lines = lines;
  if (status_.ok()) status_ = save(work, end_);
}

void ProbeStates::offer(const std::string& work, std::string_view lines) {
  if (const Result<EntryStamps> entries = stamp_entries(work); entries.ok())
    sample(*entries, lines, [&](const std::string& to) { return copy_directory(work, to); });
}

void ProbeStates::offer(const FileTree& tree, std::string_view lines) {
  EntryStamps entries;
  for (const NamedFile& named : tree.list()) {
    if (named.file == sim::kRootInode) continue;
    EntryStamp& stamp = entries[named.path];
    if (S_ISREG(tree.attributes(named.file).mode))
      stamp.bytes = static_cast<std::uint64_t>(tree.disk().file(named.file).live().size);
  }
  sample(std::move(entries), lines,
         [&](const std::string& to) { return write_directory(tree, to); });
}

void ProbeStates::note_lines(std::string_view lines) {
  line_counts_.insert(static_cast<std::size_t>(std::ranges::count(lines, '\n')));
}

Status ProbeStates::save(const std::string& work, ProbeState& state) {
  ONCELOG_TRY_ASSIGN(state.entries, stamp_entries(work));
  return store(state, [&](const std::string& to) { return copy_directory(work, to); });
}

Status ProbeStates::store(const ProbeState& state, const Writer& writer) {
  for (const auto& [path, stamp] : state.entries) {
    if (stamp.bytes > 0) files_with_data_.insert(path);
  }
  if (::mkdir(directory_.c_str(), 0700) != 0 && errno != EEXIST)
    return os_error(errno, "cannot create a directory", directory_);
  Status written = writer(state.directory);
  // A partial copy may have filled the disk. The end of the run reports a failed removal.
  if (!written.ok()) static_cast<void>(remove_directory(state.directory));
  return written;
}

void ProbeStates::sample(EntryStamps entries, std::string_view lines, const Writer& writer) {
  if (!status_.ok() || samples_.size() == kProbeSamplesMax) return;
  std::uint64_t bytes = 0;
  bool has_new_file = false;
  for (const auto& [path, stamp] : entries) {
    bytes += stamp.bytes;
    if (stamp.bytes > 0 && !files_with_data_.contains(path)) has_new_file = true;
  }
  if (!has_new_file || bytes > kProbeSampleBytesMax) return;
  ProbeState state{directory_ + '/' + std::to_string(samples_.size()), std::move(entries),
                   std::string(lines)};
  if (store(state, writer).ok()) samples_.push_back(std::move(state));
}

}  // namespace oncelog::crash_test
