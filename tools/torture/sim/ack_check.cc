// Finds a batch by the format's own lengths and offsets; no code of the engine is asked.
#include "tools/torture/sim/ack_check.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string_view>

#include "storage/base/endian.h"
#include "storage/journal/journal_file.h"
#include "tools/torture/load/swarm.h"

namespace oncelog::torture {
namespace {

/// The base offset in the name of a segment file of `directory`, else nothing.
std::optional<Offset> base_of(std::string_view path, std::string_view directory) {
  constexpr std::string_view kExtension = ".log";
  if (!path.starts_with(directory) || !path.ends_with(kExtension)) return std::nullopt;
  const std::string_view name =
      path.substr(directory.size(), path.size() - directory.size() - kExtension.size());
  Offset base = 0;
  const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), base);
  const bool is_number = error == std::errc() && end == name.data() + name.size();
  return is_number ? std::optional(base) : std::nullopt;
}

/// Of the last segment that may hold the offset; empty when there is none.
std::string segment_of(const SimDisk& disk, const std::string& directory, Offset offset) {
  std::string found;
  for (std::string& path : disk.paths()) {
    const std::optional<Offset> base = base_of(path, directory);
    if (base && *base <= offset) found = std::move(path);  // sorted, with leading zeros
  }
  return found;
}

struct Place {
  std::int64_t begin = 0;
  std::int64_t end = 0;
};

std::optional<Place> place_of(std::span<const std::byte> file, Offset offset) {
  constexpr std::size_t kLengthAt = 8;
  constexpr std::size_t kOverheadBytes = 12;
  for (std::size_t at = 0; at + kOverheadBytes <= file.size();) {
    const std::size_t size = kOverheadBytes + load_be<std::uint32_t>(file.subspan(at), kLengthAt);
    if (size == kOverheadBytes || size > file.size() - at) break;
    if (load_be<Offset>(file.subspan(at), 0) == offset) {
      return Place{static_cast<std::int64_t>(at), static_cast<std::int64_t>(at + size)};
    }
    at += size;
  }
  return std::nullopt;
}

/// Whether the journal at `path` holds these bytes durably.
bool is_in_journal(const SimDisk& disk, const std::string& path, std::span<const std::byte> batch) {
  const auto file = disk.read_file(path);
  if (!file.ok()) return false;
  const std::boyer_moore_horspool_searcher searcher(batch.begin(), batch.end());
  auto found = file->begin();
  while ((found = std::search(found, file->end(), searcher)) != file->end()) {
    const std::int64_t begin = found - file->begin();
    if (disk.is_durable(path, begin, begin + static_cast<std::int64_t>(batch.size()))) return true;
    ++found;
  }
  return false;
}

}  // namespace

std::optional<Violation> check_synced(const SimDisk& disk,
                                      const std::vector<std::string>& data_dirs,
                                      const History::Log& log, const Event& answer) {
  const bool may_be_gone = answer.offset < std::max(log.log_start_asked, log.compacted);
  if (answer.durability != Durability::kDurable || may_be_gone) return std::nullopt;
  const std::string offset = std::to_string(answer.offset);
  for (const std::string& data_dir : data_dirs) {
    const std::string path =
        segment_of(disk, data_dir + "/t-" + std::to_string(answer.log) + '/', answer.offset);
    if (path.empty()) continue;
    const auto bytes = disk.read_file(path);
    const auto place = bytes.ok() ? place_of(*bytes, answer.offset) : std::nullopt;
    if (!place) break;
    if (disk.is_durable(path, place->begin, place->end)) return std::nullopt;
    const auto batch =
        std::span(*bytes).subspan(static_cast<std::size_t>(place->begin),
                                  static_cast<std::size_t>(place->end - place->begin));
    for (JournalNumber number = 0; number < kSwarmShardsMax; ++number) {
      if (is_in_journal(disk, journal_path(data_dir, number), batch)) return std::nullopt;
    }
    return Violation{Invariant::kAckBeforeSync, answer.log,
                     "offset " + offset + " is answered as synced, and " + path +
                         " is not, bytes " + std::to_string(place->begin) + " to " +
                         std::to_string(place->end)};
  }
  return Violation{Invariant::kAckBeforeSync, answer.log,
                   "offset " + offset + " is answered as synced, and no segment holds it"};
}

}  // namespace oncelog::torture
