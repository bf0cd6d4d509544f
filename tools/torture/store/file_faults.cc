// Finds the batches of a segment file by their lengths, without the engine's scanner.
#include "tools/torture/store/file_faults.h"

#include <algorithm>
#include <array>
#include <span>
#include <sstream>

#include "oncelog/record_batch.h"
#include "oncelog/sim.h"

#include "index/sidecar_file.h"
#include "storage/base/assert.h"
#include "storage/segment/file_names.h"

namespace oncelog::torture::store_level {
namespace {

struct StoredBatch {
  std::size_t position = 0;
  std::size_t size = 0;
  Offset base_offset = 0;
  Offset next_offset = 0;
};

std::vector<StoredBatch> batches_below(std::span<const std::byte> bytes, Offset end) {
  std::vector<StoredBatch> batches;
  for (std::size_t position = 0;; position += batches.back().size) {
    const Result<RecordBatchView> batch = RecordBatchView::parse(bytes.subspan(position));
    if (!batch.ok() || batch->header().last_offset() >= end) return batches;
    batches.push_back({position, batch->bytes().size(), batch->header().base_offset,
                       batch->header().next_offset()});
  }
}

std::vector<std::string> names_in(const SimDisk& disk, const std::string& directory,
                                  std::string_view suffix) {
  std::vector<std::string> names;
  const std::string prefix = directory.substr(1) + '/';  // `paths` has no leading slash
  for (const std::string& path : disk.paths()) {
    if (path.starts_with(prefix) && path.ends_with(suffix))
      names.push_back(path.substr(prefix.size()));
  }
  return names;
}

/// The position in its batch of the byte to flip, or of the new end of the file. Low bytes are
/// preferred, because a small change of a number is the hardest to detect.
std::size_t draw_position(FileFault::Kind kind, std::size_t batch_bytes, sim::Random& random) {
  const auto in_field = [&random](std::size_t first, std::size_t bytes) {
    return first + (random.percent(60) ? bytes - 1 : random.below(bytes));
  };
  if (kind == Kind::kBaseOffset) return in_field(0, 8);
  if (kind == Kind::kLength) return in_field(8, 4);
  if (kind == Kind::kLeaderEpoch) return in_field(12, 4);
  if (kind == Kind::kMagic) return 16;
  if (kind == Kind::kPayload) return 17 + random.below(batch_bytes - 17);
  return kind == Kind::kShortenedInBatch ? 1 + random.below(batch_bytes - 1) : 0;
}

void describe_predecessors(const std::vector<StoredBatch>& batches, FileFault& fault) {
  fault.intact_end = fault.segment_base;
  for (const StoredBatch& batch : batches) {
    if (batch.base_offset == fault.offset) break;
    fault.follows_gap = fault.follows_gap || batch.base_offset != fault.intact_end;
    fault.intact_end = batch.next_offset;
  }
}

std::byte draw_bit(sim::Random& random) {
  return std::byte{1} << random.below(8);
}

Bytes corrupted(const FileFault& fault, Bytes bytes) {
  if (fault.shortens()) {
    bytes.resize(fault.position);
  } else {
    bytes.at(fault.position) ^= fault.mask;
  }
  return bytes;
}

/// Later writes at their usual positions leave zeros in place of the removed bytes.
bool is_shortened(const FileFault& fault, const Bytes& bytes) {
  bool differs = bytes.size() < fault.original.size();
  for (std::size_t i = 0; i < std::min(bytes.size(), fault.original.size()); ++i) {
    if (bytes[i] == fault.original[i]) continue;
    if (i < fault.position || bytes[i] != std::byte{}) return false;
    differs = true;
  }
  return differs && bytes.size() >= fault.position;
}

void require(const Status& status) {
  ONCELOG_ASSERT(status.ok());
}

}  // namespace

std::string_view to_string(FileFault::Kind kind) {
  constexpr auto kNames = std::to_array<std::string_view>(
      {"payload", "length", "magic", "shortened_in_batch", "base_offset", "leader_epoch",
       "shortened_at_batch", "emptied", "derived_flipped", "derived_removed"});
  return kNames.at(static_cast<std::size_t>(kind));
}

std::string describe(const FileFault& fault) {
  std::string text = std::string(to_string(fault.kind)) + " in " + fault.file + " at byte " +
                     std::to_string(fault.position);
  if (fault.mask != std::byte{}) text += ", mask " + std::to_string(static_cast<int>(fault.mask));
  return fault.is_in_segment() ? text + ", offset " + std::to_string(fault.offset) : text;
}

std::vector<Offset> segment_bases(const SimDisk& disk, const std::string& directory) {
  std::vector<Offset> bases;
  for (const std::string& name : names_in(disk, directory, ".log")) {
    if (const auto parsed = parse_file_name(name)) bases.push_back(parsed->base_offset);
  }
  return bases;
}

Offset durable_recovery_point(const SimDisk& disk, const std::string& directory,
                              const TopicPartition& name) {
  const std::string path =
      directory.substr(0, directory.rfind('/')) + "/recovery-point-offset-checkpoint";
  const Result<Bytes> bytes = disk.read_file(path);
  if (!bytes.ok() || !disk.is_durable(path, 0, std::ssize(*bytes))) return 0;
  const std::string text(reinterpret_cast<const char*>(bytes->data()), bytes->size());
  const std::string key = '\n' + name.topic + ' ' + std::to_string(name.partition) + ' ';
  Offset point = 0;
  if (const std::size_t found = text.find(key); found != std::string::npos)
    std::istringstream(text.substr(found + key.size())) >> point;
  return point;
}

bool is_summarized(const SimDisk& disk, const std::string& directory, const FileFault& fault) {
  const Result<Bytes> bytes = disk.read_file(directory + '/' + std::string(kSidecarFile));
  if (!bytes.ok()) return false;
  const Result<SidecarFile> file = decode_sidecar_file(*bytes);
  if (!file.ok()) return false;
  const Sidecar& sidecar = file->sidecar;
  const auto covers = [&fault](const SidecarSegment& summary) {
    return summary.base_offset == fault.segment_base && summary.last_offset >= fault.offset;
  };
  return covers(sidecar.active.segment) || std::ranges::any_of(sidecar.sealed, covers) ||
         std::ranges::any_of(sidecar.replaced, covers);
}

bool looks_like_torn_write(const SimDisk& disk, const std::string& directory,
                           const TopicPartition& name, const FileFault& fault) {
  if (!fault.shortens()) return false;
  const std::size_t size = disk.read_file(directory + '/' + fault.file).value().size();
  if (size == fault.position) return false;
  const Offset recovery_point = durable_recovery_point(disk, directory, name);
  FileFault destroyed = fault;
  for (const StoredBatch& batch : batches_below(fault.original, INT64_MAX)) {
    destroyed.offset = batch.base_offset;
    if (batch.base_offset > fault.offset && batch.base_offset >= recovery_point &&
        !is_summarized(disk, directory, destroyed))
      return size >= batch.position;
  }
  return false;
}

std::optional<FileFault> draw_segment_fault(const SimDisk& disk, const std::string& directory,
                                            Offset base, Offset end, FileFault::Kind kind,
                                            sim::Random& random) {
  FileFault fault{.kind = kind, .file = file_name(FileKind::kLog, base), .segment_base = base};
  fault.original = disk.read_file(directory + '/' + fault.file).value();
  const std::vector<StoredBatch> batches = batches_below(fault.original, end);
  if (batches.empty()) return std::nullopt;
  const StoredBatch& batch = batches[kind == Kind::kEmptied ? 0 : random.below(batches.size())];
  fault.offset = batch.base_offset;
  describe_predecessors(batches, fault);
  fault.position = batch.position + draw_position(kind, batch.size, random);
  // A later append would restore removed zeros, and leave this batch intact.
  const auto is_zero = [](std::byte byte) { return byte == std::byte{}; };
  const auto batch_end =
      fault.original.begin() + static_cast<std::ptrdiff_t>(batch.position + batch.size);
  while (kind == Kind::kShortenedInBatch &&
         std::all_of(fault.original.begin() + static_cast<std::ptrdiff_t>(fault.position),
                     batch_end, is_zero))
    --fault.position;
  const bool flips =
      kind != Kind::kEmptied && kind != Kind::kShortenedAtBatch && kind != Kind::kShortenedInBatch;
  if (flips) fault.mask = draw_bit(random);
  const StoredBatch last = flips ? batch : batches_below(fault.original, INT64_MAX).back();
  fault.original.resize(last.position + last.size);
  return fault;
}

std::optional<FileFault> draw_derived_fault(const SimDisk& disk, const std::string& directory,
                                            std::string_view suffix, sim::Random& random) {
  const std::vector<std::string> names = names_in(disk, directory, suffix);
  if (names.empty()) return std::nullopt;
  FileFault fault{FileFault::Kind::kDerivedRemoved, names[random.below(names.size())]};
  fault.original = disk.read_file(directory + '/' + fault.file).value();
  if (fault.original.empty() || random.percent(40)) return fault;
  fault.kind = FileFault::Kind::kDerivedFlipped;
  fault.position = random.below(fault.original.size());
  fault.mask = draw_bit(random);
  return fault;
}

void inject(const std::shared_ptr<SimDisk>& disk, const std::string& directory,
            const FileFault& fault) {
  const std::string path = directory + '/' + fault.file;
  if (fault.kind == FileFault::Kind::kDerivedRemoved) return require(disk->remove_file(path));
  const Bytes bytes = corrupted(fault, disk->read_file(path).value());
  if (!fault.in_page_cache) return require(disk->write_file(path, bytes));
  const auto clock = std::make_shared<SimClock>();
  SimIo other(disk, SimOptions{.clock = clock});
  const std::shared_ptr<File> file = other.files().open(path, OpenMode::kReadWrite).value();
  clock->set_wall_ms(file->stat().value().modified_ms);  // a flipped bit keeps the file's time
  require(file->write_at(static_cast<std::int64_t>(fault.position),
                         std::span(bytes).subspan(fault.position, 1)));
}

bool is_present(const SimDisk& disk, const std::string& directory, const FileFault& fault) {
  const Result<Bytes> bytes = disk.read_file(directory + '/' + fault.file);
  if (fault.kind == FileFault::Kind::kDerivedRemoved) return !bytes.ok();
  if (!bytes.ok()) return false;
  if (fault.shortens()) return is_shortened(fault, *bytes);
  const Bytes expected = corrupted(fault, fault.original);
  return bytes->size() >= expected.size() &&
         std::equal(expected.begin(), expected.end(), bytes->begin());
}

Bytes intact_bytes(const SimDisk& disk, const std::string& directory, const FileFault& fault) {
  Bytes bytes = disk.read_file(directory + '/' + fault.file).value();
  bytes.resize(std::max(bytes.size(), fault.original.size()));
  std::ranges::copy(fault.original, bytes.begin());
  return bytes;
}

void undo(SimDisk& disk, const std::string& directory, const FileFault& fault) {
  if (!is_present(disk, directory, fault)) return;
  if (fault.kind == Kind::kDerivedRemoved) {
    if (fault.file == kSidecarFile)
      require(disk.write_file(directory + '/' + fault.file, fault.original));
    return;
  }
  // The original entries need not fit any more: the index may have grown, or a compaction may have
  // written one that equals the corrupt bytes.
  if (fault.file.ends_with(".index") || fault.file.ends_with(".timeindex"))
    return require(disk.remove_file(directory + '/' + fault.file));
  require(disk.write_file(directory + '/' + fault.file, intact_bytes(disk, directory, fault)));
}

bool survives_truncation(FileFault& fault, Offset end) {
  if (!fault.is_in_segment()) return true;
  if (fault.offset >= end) return false;
  const std::vector<StoredBatch> kept = batches_below(fault.original, end);
  fault.original.resize(kept.empty() ? 0 : kept.back().position + kept.back().size);
  return fault.position < fault.original.size();
}

}  // namespace oncelog::torture::store_level
