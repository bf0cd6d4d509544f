// Selects files and corrupts them.
#include "tools/torture/sim/disk_damage.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "oncelog/partition_directory.h"
#include "oncelog/sim.h"

#include "recovery/plan/recover.h"
#include "storage/base/endian.h"

namespace oncelog::torture {
namespace {

constexpr std::size_t kBlockBytes = 512;

using Bytes = std::vector<std::byte>;

std::string_view extension_of(std::string_view path) {
  const std::size_t slash = path.rfind('/');
  const std::string_view name = slash == std::string_view::npos ? path : path.substr(slash + 1);
  const std::size_t dot = name.rfind('.');
  return dot == std::string_view::npos ? std::string_view() : name.substr(dot);
}

bool is_log(std::string_view path) {
  return extension_of(path) == ".log";
}

/// A file that has checksums.
bool is_checked(std::string_view path) {
  const std::string_view extension = extension_of(path);
  return extension == ".snapshot" || extension == ".sidecar";
}

bool is_derived(std::string_view path) {
  const std::string_view extension = extension_of(path);
  return is_checked(path) || extension == ".index" || extension == ".timeindex" ||
         extension == ".txnindex";
}

/// The bit of the log that a file "<data directory>/t-<number>/..." belongs to.
std::uint32_t log_of(std::string_view path) {
  const std::size_t name = path.find("/t-");
  if (name == std::string_view::npos || name + 3 >= path.size()) return 0;
  return std::uint32_t{1} << static_cast<unsigned>(path[name + 3] - '0');
}

template <class Predicate>
std::vector<std::string> files_of(const SimDisk& disk, Predicate predicate) {
  std::vector<std::string> files;
  for (std::string& path : disk.paths()) {
    if (predicate(path)) files.push_back(std::move(path));
  }
  return files;
}

/// Such a sidecar is no more derived than the offset checkpoints, which these faults spare too.
bool has_only_record_of_start(const SimDisk& disk, const std::string& path) {
  if (extension_of(path) != ".sidecar") return false;
  SimIo io(disk.clone());
  const auto partition = find_partition(io.files(), path.substr(0, path.rfind('/')));
  if (!partition.ok() || !partition->name) return false;
  std::vector<std::string> notes;
  return partition->checkpoints.log_start !=
         read_checkpointed_state(io.files(), partition->data_dir, *partition->name, notes)
             .log_start;
}

/// The logs, as bits, that have started a segment while an earlier one has unsynced bytes.
std::uint32_t logs_rolled_without_sync(const SimDisk& disk) {
  const std::vector<std::string> segments = files_of(disk, is_log);
  std::uint32_t logs = 0;
  for (std::size_t i = 0; i + 1 < segments.size(); ++i) {
    if (log_of(segments[i]) != log_of(segments[i + 1])) continue;
    const Result<Bytes> bytes = disk.read_file(segments[i]);
    if (bytes.ok() && !disk.is_durable(segments[i], 0, std::ssize(*bytes)))
      logs |= log_of(segments[i]);
  }
  return logs;
}

std::string& any_of(std::vector<std::string>& files, sim::Random& random) {
  return files[random.below(files.size())];
}

void flip_bit(Bytes& bytes, std::size_t at, sim::Random& random) {
  const auto bit = static_cast<unsigned>(random.below(8));
  bytes[at] ^= std::byte{1} << bit;
}

/// A byte of a segment that the format protects. A batch's base offset and leader epoch are outside
/// its CRC, so a change there cannot be detected.
std::size_t any_protected_byte(const Bytes& log, sim::Random& random) {
  constexpr std::size_t kOffsetBytes = 8;
  constexpr std::size_t kEpoch = 12;
  constexpr std::size_t kCrc = 17;
  const std::size_t byte = random.below(log.size());
  for (std::size_t batch = 0; batch + kCrc <= log.size();) {
    const std::size_t size =
        12 + load_be<std::uint32_t>(std::span(log).subspan(batch), kOffsetBytes);
    const std::size_t in_batch = byte - batch;
    const bool unprotected =
        in_batch < kOffsetBytes || (in_batch >= kEpoch && in_batch < kEpoch + 4);
    if (byte < batch + size) return unprotected && batch + kCrc < log.size() ? batch + kCrc : byte;
    batch += size;
  }
  return byte;
}

/// The bytes of a log file between two positions.
struct Range {
  std::size_t begin = 0;
  std::size_t end = 0;
};

/// The ranges of a segment's batches. The last range, which may be empty, is whatever follows the
/// last whole batch.
std::vector<Range> batches_of(const Bytes& log) {
  constexpr std::size_t kOverheadBytes = 12;
  constexpr std::size_t kLengthAt = 8;
  constexpr std::size_t kHeaderBytes = 61;
  std::vector<Range> found;
  std::size_t at = 0;
  while (at + kHeaderBytes <= log.size()) {
    const std::size_t size =
        kOverheadBytes + load_be<std::uint32_t>(std::span(log).subspan(at), kLengthAt);
    if (size < kHeaderBytes || size > log.size() - at) break;
    found.push_back({at, at + size});
    at += size;
  }
  found.push_back({at, log.size()});
  return found;
}

/// Whether a foreign or older block would put a whole batch where a batch of this log begins. A
/// batch identifies neither its log nor its time, so past the sidecar's end that cannot be
/// detected.
bool would_pass_for_own(const Bytes& from, std::size_t from_block, const Bytes& to,
                        std::size_t to_block) {
  const std::size_t begin = from_block * kBlockBytes;
  const std::size_t at = to_block * kBlockBytes;
  if (begin >= from.size() || at >= to.size()) return false;
  const std::size_t count = std::min({kBlockBytes, from.size() - begin, to.size() - at});
  std::vector<Range> theirs = batches_of(from);
  theirs.pop_back();
  const std::vector<Range> own = batches_of(to);
  return std::any_of(theirs.begin(), theirs.end(), [&](const Range& batch) {
    if (batch.begin < begin || batch.end > begin + count) return false;
    const std::size_t place = at + batch.begin - begin;
    const bool begins_there = std::any_of(
        own.begin(), own.end(), [place](const Range& range) { return range.begin == place; });
    return begins_there && !std::equal(from.begin() + static_cast<std::ptrdiff_t>(batch.begin),
                                       from.begin() + static_cast<std::ptrdiff_t>(batch.end),
                                       to.begin() + static_cast<std::ptrdiff_t>(place));
  });
}

/// Copies one block of `from` over one of `to`.
bool copy_block(const Bytes& from, std::size_t from_block, Bytes& to, std::size_t to_block) {
  const std::size_t begin = from_block * kBlockBytes;
  const std::size_t at = to_block * kBlockBytes;
  if (begin >= from.size() || at >= to.size()) return false;
  const std::size_t count = std::min({kBlockBytes, from.size() - begin, to.size() - at});
  const auto source = from.begin() + static_cast<std::ptrdiff_t>(begin);
  const auto target = to.begin() + static_cast<std::ptrdiff_t>(at);
  if (std::equal(source, source + static_cast<std::ptrdiff_t>(count), target)) return false;
  std::copy_n(source, count, target);
  return true;
}

std::size_t any_block(const Bytes& bytes, sim::Random& random) {
  return random.below((bytes.size() + kBlockBytes - 1) / kBlockBytes);
}

/// Reverts one block of the file to its content on `earlier`, or to zeros if it had none. Returns
/// false if none of the tried blocks differs.
bool make_block_stale(const std::string& path, const SimDisk* earlier, Bytes& bytes,
                      sim::Random& random) {
  Bytes before(bytes.size());
  if (earlier != nullptr) {
    if (const Result<Bytes> old = earlier->read_file(path); old.ok())
      std::copy_n(old->begin(), std::min(old->size(), before.size()), before.begin());
  }
  for (int i = 0; i < 8; ++i) {
    const std::size_t stale = any_block(bytes, random);
    if (is_log(path) && would_pass_for_own(before, stale, bytes, stale)) continue;
    if (copy_block(before, stale, bytes, stale)) return true;
  }
  return false;
}

}  // namespace

std::optional<DiskDamage> corrupt(SimDisk& disk, const SimDisk* earlier, sim::Random& random) {
  std::vector<std::string> logs = files_of(disk, is_log);
  std::vector<std::string> checked = files_of(disk, is_checked);
  std::erase_if(checked, [&](const auto& path) { return has_only_record_of_start(disk, path); });
  std::vector<std::string>& files = checked.empty() || random.percent(75) ? logs : checked;
  if (files.empty()) return std::nullopt;
  std::string path = any_of(files, random);
  Result<Bytes> bytes = disk.read_file(path);
  if (!bytes.ok() || bytes->empty()) return std::nullopt;
  DiskDamage damage;
  const std::uint64_t dice = random.below(10);
  const std::size_t block = any_block(*bytes, random);
  if (dice < 2) {
    damage.kind = FaultKind::kBitFlip;
    const bool log = is_log(path);
    flip_bit(*bytes, log ? any_protected_byte(*bytes, random) : random.below(bytes->size()),
             random);
  } else if (dice < 5) {
    damage.kind = FaultKind::kMisdirected;
    const std::string source = any_of(logs.empty() ? files : logs, random);
    const Result<Bytes> other = disk.read_file(source);
    if (!other.ok() || other->empty()) return std::nullopt;
    const std::size_t other_block = any_block(*other, random);
    const bool of_another_log = is_log(path) && is_log(source) && log_of(path) != log_of(source);
    if (of_another_log && would_pass_for_own(*other, other_block, *bytes, block))
      return std::nullopt;
    if (!copy_block(*other, other_block, *bytes, block)) return std::nullopt;
  } else {
    damage.kind = FaultKind::kStaleBlock;
    bool copied = make_block_stale(path, earlier, *bytes, random);
    // Most files are unchanged, so other files are tried too.
    for (int more = 0; more < 3 && !copied; ++more) {
      path = any_of(files, random);
      bytes = disk.read_file(path);
      copied = bytes.ok() && !bytes->empty() && make_block_stale(path, earlier, *bytes, random);
    }
    if (!copied) return std::nullopt;
  }
  damage.what = std::string(to_string(damage.kind)) + " in " + path;
  damage.logs = log_of(path);
  if (!disk.write_file(path, *bytes).ok()) return std::nullopt;
  return damage;
}

std::optional<DiskDamage> lose_derived(SimDisk& disk, const SimDisk& before_crash,
                                       const SimDisk* earlier, sim::Random& random) {
  std::vector<std::string> files = files_of(disk, is_derived);
  if (files.empty()) return std::nullopt;
  std::string changes;
  const bool all_snapshots = random.percent(25);
  const bool old_sidecars = earlier != nullptr && !all_snapshots && random.percent(20);
  const std::size_t count = 1 + random.below(3);
  for (std::size_t i = 0; i < files.size(); ++i) {
    const std::string& path = files[i];
    const bool is_sidecar = extension_of(path) == ".sidecar";
    const bool chosen = all_snapshots  ? extension_of(path) == ".snapshot"
                        : old_sidecars ? is_sidecar
                                       : random.below(files.size()) < count;
    if (!chosen) continue;
    if (is_sidecar && (logs_rolled_without_sync(before_crash) & log_of(path)) != 0) continue;
    if (has_only_record_of_start(disk, path)) continue;
    Result<Bytes> bytes = disk.read_file(path);
    const std::uint64_t dice = old_sidecars ? 1 : random.below(4);
    const Result<Bytes> old = earlier == nullptr ? bytes : earlier->read_file(path);
    if (is_checked(path) && dice == 0 && bytes.ok() && !bytes->empty()) {
      flip_bit(*bytes, random.below(bytes->size()), random);
      static_cast<void>(disk.write_file(path, *bytes));
      changes += " damaged " + path;
    } else if (dice == 1 && earlier != nullptr && is_checked(path) && old.ok() && bytes.ok() &&
               *old != *bytes) {
      static_cast<void>(disk.write_file(path, *old));
      changes += " older " + path;
    } else if (!old_sidecars) {
      static_cast<void>(disk.remove_file(path));
      changes += " removed " + path;
    }
  }
  if (changes.empty()) return std::nullopt;
  return DiskDamage{FaultKind::kDerivedLost, "lost:" + changes};
}

}  // namespace oncelog::torture
