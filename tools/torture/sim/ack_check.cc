// Finds a batch by parsing the files, without the engine's code.
#include "tools/torture/sim/ack_check.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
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

/// Whether a durable frame of the journal at `path` has the log's batch at `offset`.
bool is_in_journal(const SimDisk& disk, const std::string& path, LogNumber log, Offset offset) {
  constexpr std::size_t kBlockBytes = 4096;
  constexpr std::size_t kFrameHeaderBytes = 32;
  constexpr std::size_t kEntryBytes = 70;
  const auto file = disk.read_file(path);
  if (!file.ok()) return false;
  for (std::size_t at = 2 * kBlockBytes; at + kBlockBytes <= file->size(); at += kBlockBytes) {
    const std::size_t frame_bytes = load_be<std::uint32_t>(*file, at + 24);
    if (frame_bytes == 0 || frame_bytes % kBlockBytes != 0 || frame_bytes > file->size() - at)
      continue;
    auto rest = std::span(*file).subspan(at, frame_bytes).subspan(kFrameHeaderBytes);
    while (rest.size() >= kEntryBytes && rest[0] != std::byte{0}) {
      const std::size_t begin = kEntryBytes + load_be<std::uint8_t>(rest, 1);
      const std::size_t end = begin + load_be<std::uint32_t>(rest, 66);
      if (end > rest.size()) break;
      const bool has_batch = load_be<std::int32_t>(rest, 18) == log &&
                             place_of(rest.first(end).subspan(begin), offset);
      const auto position = static_cast<std::int64_t>(at);
      if (has_batch &&
          disk.is_durable(path, position, position + static_cast<std::int64_t>(frame_bytes)))
        return true;
      rest = rest.subspan(end);
    }
  }
  return false;
}

}  // namespace

std::optional<Violation> check_synced(const SimDisk& disk,
                                      const std::vector<std::string>& data_dirs,
                                      const History::Log& log, const Event& response,
                                      CheckCounts& checks) {
  const bool may_be_gone = response.offset < std::max(log.log_start_requested, log.compacted);
  if (response.durability != Durability::kDurable || may_be_gone) return std::nullopt;
  checks.count(Invariant::kAckBeforeSync);
  const std::string offset = std::to_string(response.offset);
  for (const std::string& data_dir : data_dirs) {
    const std::string path =
        segment_of(disk, data_dir + "/t-" + std::to_string(response.log) + '/', response.offset);
    if (path.empty()) continue;
    const auto bytes = disk.read_file(path);
    const auto place = bytes.ok() ? place_of(*bytes, response.offset) : std::nullopt;
    if (place && disk.is_durable(path, place->begin, place->end)) return std::nullopt;
    for (JournalNumber number = 0; number < kSwarmShardsMax; ++number) {
      if (is_in_journal(disk, journal_path(data_dir, number), response.log, response.offset))
        return std::nullopt;
    }
    if (!place) break;
    return Violation{Invariant::kAckBeforeSync, response.log,
                     "offset " + offset + " is acknowledged as synced, and " + path +
                         " is not, bytes " + std::to_string(place->begin) + " to " +
                         std::to_string(place->end)};
  }
  return Violation{Invariant::kAckBeforeSync, response.log,
                   "offset " + offset + " is acknowledged as synced, and no segment holds it"};
}

}  // namespace oncelog::torture
