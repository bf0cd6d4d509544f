// Prepares the directories, and stops at the first one that the check rejects.
#include "tools/torture/crash_test/check_probe.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "storage/io/os_error.h"
#include "storage/io/unique_fd.h"
#include "tools/torture/crash_test/trace/directory.h"
#include "tools/torture/crash_test/trace/owner_access.h"
#include "tools/torture/crash_test/trace/trace.h"

namespace oncelog::crash_test {
namespace {

constexpr std::size_t kProbedPrefixesMax = 12;
constexpr std::size_t kProbedSingleLossesMax = 4;

enum class ProbeChange : std::uint8_t { kGarble, kEmpty, kLose };

/// Skips the holes.
Result<std::uint64_t> hash_file_data(const std::string& path) {
  const UniqueFd file(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
  if (!file.valid()) return os_error(errno, "cannot open", path);
  std::array<char, 65536> buffer{};
  std::uint64_t hash = 0;
  for (off_t at = ::lseek(file.get(), 0, SEEK_DATA); at >= 0;
       at = ::lseek(file.get(), at, SEEK_DATA)) {
    const ssize_t bytes = ::pread(file.get(), buffer.data(), buffer.size(), at);
    if (bytes <= 0) return os_error(bytes < 0 ? errno : EIO, "cannot read", path);
    hash = combine_hashes(
        hash, hash_of(std::string_view(buffer.data(), static_cast<std::size_t>(bytes))));
    at += bytes;
  }
  if (errno != ENXIO) return os_error(errno, "cannot read", path);
  return hash;
}

/// Keeps the holes, which can be far larger than the disk.
bool overwrite_data(int file, sim::Random& random) {
  std::array<std::uint64_t, 8192> noise{};
  for (off_t at = ::lseek(file, 0, SEEK_DATA); at >= 0; at = ::lseek(file, at, SEEK_DATA)) {
    const off_t end = ::lseek(file, at, SEEK_HOLE);
    if (end < 0) return false;
    while (at < end) {
      const std::size_t bytes = std::min(sizeof noise, static_cast<std::size_t>(end - at));
      std::generate_n(noise.begin(), (bytes + 7) / 8, [&] { return random.next(); });
      const ssize_t written = ::pwrite(file, noise.data(), bytes, at);
      if (written < 0) return false;
      at += written;
    }
  }
  return errno == ENXIO;  // no more data
}

/// Garbles or empties a regular file, and ignores other entries. Keeps the mode; follows no link.
Status change_file_data(const std::string& path, ProbeChange change, sim::Random& random) {
  struct stat status {};
  if (::lstat(path.c_str(), &status) != 0) return os_error(errno, "cannot inspect", path);
  if (!S_ISREG(status.st_mode)) return {};
  ::chmod(path.c_str(), S_IRUSR | S_IWUSR);  // if this fails, so does `open`
  const int truncation = change == ProbeChange::kGarble ? 0 : O_TRUNC;
  const UniqueFd file(::open(path.c_str(), O_WRONLY | O_NOFOLLOW | O_CLOEXEC | truncation));
  if (file.valid() && overwrite_data(file.get(), random) &&
      ::fchmod(file.get(), status.st_mode & ALLPERMS) == 0)
    return {};
  return os_error(errno, "cannot overwrite", path);
}

/// Only numbers of lines that passed in a crash state, because a check may be unable to parse
/// others.
std::vector<std::string_view> prefixes_to_probe(const ProbeStates& states) {
  const std::string_view lines = states.end().lines;
  std::vector<std::string_view> all;
  std::size_t count = 0;
  for (std::size_t bytes = 1; bytes < lines.size(); ++bytes) {
    if (lines[bytes - 1] != '\n') continue;
    if (states.line_counts().contains(++count)) all.push_back(lines.substr(0, bytes));
  }
  if (all.size() <= kProbedPrefixesMax) return all;
  // Adjacent pairs, because an even spacing can miss every `put` of alternating `put` and `done`.
  constexpr std::size_t kPairCount = kProbedPrefixesMax / 2;
  std::vector<std::string_view> chosen;
  for (std::size_t pair = 0; pair < kPairCount; ++pair) {
    const std::size_t at = pair * (all.size() - 2) / (kPairCount - 1);
    chosen.push_back(all[at]);
    chosen.push_back(all[at + 1]);
  }
  return chosen;
}

class CheckProbe {
 public:
  explicit CheckProbe(Session& session) : session_(session), states_(session.probe_states()) {}

  Result<bool> accepts_everything() {
    ONCELOG_TRY(states_.status());
    const ProbeState& end = states_.end();
    // An empty directory is the correct result, and no data of the workload was seen.
    if (end.entries.empty() && states_.samples().empty()) return false;
    ONCELOG_TRY(probe(states_.start(), end.lines));
    if (has_rejected_) return false;
    ONCELOG_TRY(compare_start_and_end());
    ONCELOG_TRY(probe_changes(end, end.lines));
    for (const std::string_view lines : prefixes_to_probe(states_))
      ONCELOG_TRY(probe(states_.start(), lines));
    for (const ProbeState& sample : states_.samples())
      ONCELOG_TRY(probe_changes(sample, sample.lines));
    ONCELOG_TRY(probe_changes(states_.start(), end.lines));  // has the files that were deleted
    return !has_rejected_;
  }

 private:
  Status compare_start_and_end() {
    const UnlockedDirectory start(states_.start().directory);
    const UnlockedDirectory end(states_.end().directory);
    for (const auto& [path, stamp] : states_.start().entries) {
      const auto later = states_.end().entries.find(path);
      if (later == states_.end().entries.end() || later->second.identity != stamp.identity)
        continue;
      permanent_.insert(path);
      if (later->second != stamp) continue;
      // Timestamps are coarse, and a store to a mapping may not update them.
      ONCELOG_TRY_ASSIGN(const bool is_same, has_same_data(path, stamp));
      if (is_same) untouched_.insert(path);
    }
    return {};
  }

  Result<bool> has_same_data(const std::string& path, const EntryStamp& stamp) const {
    if (stamp.bytes == 0) return true;
    ONCELOG_TRY_ASSIGN(const std::uint64_t before,
                       hash_file_data(states_.start().directory + '/' + path));
    ONCELOG_TRY_ASSIGN(const std::uint64_t after,
                       hash_file_data(states_.end().directory + '/' + path));
    return before == after;
  }

  Status probe_changes(const ProbeState& state, std::string_view lines) {
    std::vector<std::string> paths;
    for (const auto& entry : state.entries) {
      if (!untouched_.contains(entry.first)) paths.push_back(entry.first);
    }
    if (paths.empty()) return {};
    std::ranges::reverse(paths);  // a directory follows its entries
    ONCELOG_TRY(probe(state, lines, paths, ProbeChange::kGarble));
    ONCELOG_TRY(probe(state, lines, paths));
    ONCELOG_TRY(probe(state, lines, paths, ProbeChange::kEmpty));
    if (paths.size() == 1) return {};
    // For a check that requires one file only if another exists. Such files often alternate, so
    // these are the first and the last ones.
    const std::size_t count = std::min(paths.size(), kProbedSingleLossesMax);
    for (std::size_t i = 0; i < count; ++i)
      ONCELOG_TRY(probe(state, lines, {paths[i < count / 2 ? i : paths.size() - count + i]}));
    return {};
  }

  /// Runs the check on a copy of `state` with `paths` changed, unless it has already rejected one.
  Status probe(const ProbeState& state, std::string_view lines,
               const std::vector<std::string>& paths = {},
               ProbeChange change = ProbeChange::kLose) {
    if (has_rejected_) return {};
    ONCELOG_TRY(copy_directory(state.directory, session_.work()));
    ONCELOG_TRY(change_entries(paths, change));
    // An error, such as a program that is missing from the directory, would not pass a run either.
    const Result<Verdict> verdict = session_.check(lines);
    has_rejected_ = !verdict.ok() || !verdict->failure.empty();
    return {};
  }

  Status change_entries(const std::vector<std::string>& paths, ProbeChange change) {
    const UnlockedDirectory unlocked(session_.work());
    for (const std::string& path : paths)
      ONCELOG_TRY(change_entry(path, change));
    return {};
  }

  Status change_entry(const std::string& path, ProbeChange change) {
    const std::string full_path = session_.work() + '/' + path;
    if (change == ProbeChange::kLose && !permanent_.contains(path))
      return remove_directory(full_path);
    return change_file_data(full_path, change, session_.random());
  }

  Session& session_;
  const ProbeStates& states_;
  std::set<std::string> permanent_;  // the setup's entries that were neither deleted nor replaced
  std::set<std::string> untouched_;  // those of them that were not written either
  bool has_rejected_ = false;
};

}  // namespace

std::optional<Gap> probe_check(Session& session) {
  session.options().on_progress("testing the check");
  const Result<bool> accepts = CheckProbe(session).accepts_everything();
  if (!accepts.ok())
    return Gap{"check", "the check was not tested: " + to_string(accepts.error()), "correct that"};
  if (!*accepts) return std::nullopt;
  return Gap{"check", "the check accepts both the loss and the corruption of the workload's files",
             "make it exit with an error if data is lost (a pipe such as '| tee log' hides its "
             "exit code), or use --accept-gap check if the program tolerates any loss"};
}

}  // namespace oncelog::crash_test
