// One offset checkpoint of a data directory: its entries in memory, and what its file may hold.
//
// THREADS  the owner's lock guards the public fields. `save` uses none of them, so it can run
// without that lock, one call at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/text_files.h"

namespace oncelog {

/// 0 for a log without an entry.
Offset offset_in(const OffsetCheckpoint& offsets, const TopicPartition& name);

class OffsetCheckpointFile {
 public:
  /// Kafka reads the originals, so only oncelog's copies are state files with a checksum.
  enum class Layout : std::uint8_t { kKafka, kStateFile };

  explicit OffsetCheckpointFile(std::string_view name, Layout layout = Layout::kKafka)
      : name_(name), layout_(layout) {}

  /// An invalid file counts as missing, and adds a note. With `keeps_invalid`, the next `save`
  /// preserves its bytes first.
  Status load(FileSystem& files, const std::string& directory, bool keeps_invalid,
              std::vector<std::string>& notes);
  /// kNoOffset removes the entry.
  void set(const TopicPartition& log, Offset offset);
  /// Replaces the file atomically. Pass the result to `on_saved`.
  Status save(FileSystem& files, const std::string& directory, const OffsetCheckpoint& entries);
  void on_saved(const Status& result, OffsetCheckpoint entries, std::uint64_t entries_version);

  OffsetCheckpoint offsets;
  OffsetCheckpoint saved;           ///< the file's contents
  std::uint64_t version = 0;        ///< incremented by every change
  std::uint64_t saved_version = 0;  ///< of `saved`
  /// The highest offsets of the failed writes since `saved`, which may have reached the file.
  OffsetCheckpoint attempted;
  bool was_read = false;

 private:
  const std::string name_;
  const Layout layout_;
  std::vector<std::byte> invalid_;
};

}  // namespace oncelog
