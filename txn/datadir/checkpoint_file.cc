// Reads and writes an offset checkpoint in either layout.
#include "txn/datadir/checkpoint_file.h"

#include <algorithm>
#include <span>
#include <utility>

#include "oncelog/state_file.h"

#include "storage/base/assert.h"
#include "storage/internal/own_files.h"
#include "storage/segment/derived_file.h"

namespace oncelog {
namespace {

constexpr std::int64_t kCheckpointBytesMax = 64 << 20;
constexpr StateFile kCheckpointCopy{.reads_unchecked = true};

}  // namespace

Offset offset_in(const OffsetCheckpoint& offsets, const TopicPartition& name) {
  const auto entry = offsets.find(name);
  return entry == offsets.end() ? 0 : entry->second;
}

Status OffsetCheckpointFile::load(FileSystem& files, const std::string& directory,
                                  bool keeps_invalid, std::vector<std::string>& notes) {
  const std::string path = directory + '/' + name_;
  const Result<std::vector<std::byte>> bytes = read_whole_file(files, path, kCheckpointBytesMax);
  if (!bytes.ok()) {
    if (bytes.error().code == ErrorCode::kNotFound) return {};
    if (bytes.error().code == ErrorCode::kIo) return bytes.error();
    notes.push_back(to_string(bytes.error()) + ": treated as missing");
    return {};
  }
  const std::string_view stored(reinterpret_cast<const char*>(bytes->data()), bytes->size());
  const Result<StateText> text = layout_ == Layout::kStateFile ? kCheckpointCopy.decode(stored)
                                                               : StateText{std::string(stored)};
  Result<OffsetCheckpoint> entries =
      text.ok() ? decode_offset_checkpoint(text->lines) : text.error();
  if (!entries.ok()) {
    notes.push_back(to_string(Error(entries.error()).at(path)) + ": treated as missing");
    if (keeps_invalid) invalid_ = *bytes;
    return {};
  }
  if (!text->is_checked) ++version;  // the next write adds the checksum
  offsets = std::move(entries).value();
  saved = offsets;
  was_read = true;
  return {};
}

void OffsetCheckpointFile::set(const TopicPartition& log, Offset offset) {
  const auto entry = offsets.find(log);
  if (offset == kNoOffset) {
    if (entry == offsets.end()) return;
    offsets.erase(entry);
  } else {
    if (entry != offsets.end() && entry->second == offset) return;
    offsets[log] = offset;
  }
  ++version;
}

Status OffsetCheckpointFile::save(FileSystem& files, const std::string& directory,
                                  const OffsetCheckpoint& entries) {
  if (!invalid_.empty()) {
    ONCELOG_TRY(replace_file(files, directory, std::string(kDamagedPrefix) + name_, invalid_));
    invalid_.clear();
  }
  std::string text = encode_offset_checkpoint(entries);
  if (layout_ == Layout::kStateFile) text = kCheckpointCopy.encode(text);
  return replace_file(files, directory, name_, std::as_bytes(std::span(text)));
}

void OffsetCheckpointFile::on_saved(const Status& result, OffsetCheckpoint entries,
                                    std::uint64_t entries_version) {
  if (!result.ok()) {
    for (const auto& [log, offset] : entries)
      attempted[log] = std::max(offset, offset_in(attempted, log));
    return;
  }
  attempted.clear();
  ONCELOG_ASSERT(saved_version < entries_version);
  saved_version = entries_version;
  saved = std::move(entries);
}

}  // namespace oncelog
