// Finds a partition's entries in the journals of a data directory, which a store may be writing.
//
// The index holds positions and hashes, not batches. Each lookup first reads the frames that were
// added since the previous one.
//
// INVARIANTS  A lookup returns every entry that was durable when it began, except those that the
// journal's header has passed, which are in their segments (J3).
// THREADS  any; calls block.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "storage/base/thread_annotations.h"
#include "storage/journal/journal_file.h"
#include "storage/journal/journal_reader.h"

namespace oncelog {

struct IndexedEntry {
  std::uint64_t sequence = 0;  ///< of its frame
  std::int64_t journal_position = 0;
  Offset segment_base = 0;
  std::int64_t segment_position = 0;
  Offset end_offset = 0;
  std::uint64_t head_hash = 0;  ///< of the fields and the topic
  std::uint64_t batches_hash = 0;
  std::uint32_t batches_bytes = 0;
  std::uint16_t head_bytes = 0;
  bool is_void = false;

  std::int64_t journal_end() const { return journal_position + head_bytes + batches_bytes; }
  friend bool operator==(const IndexedEntry&, const IndexedEntry&) = default;
};

/// Encoded entries, by the hashes of their head and their batches.
using EncodedEntries = std::map<std::pair<std::uint64_t, std::uint64_t>, std::vector<std::byte>>;

/// The entries of one log in one journal, oldest first.
struct IndexedLog {
  std::shared_ptr<File> journal;  ///< open for direct reads
  std::vector<IndexedEntry> entries;
  std::array<std::uint8_t, 16> topic_id{};
};

struct IndexedPartition {
  std::vector<IndexedLog> logs;  ///< several if the partition was deleted and created again
  Status corruption;             ///< kDamaged if a journal has lost entries, of any partition
};

class JournalIndex {
 public:
  /// With `only`, the entries of other partitions take no memory.
  JournalIndex(FileSystem& files, std::string data_dir, std::optional<TopicPartition> only = {})
      : files_(files), data_dir_(std::move(data_dir)), only_(std::move(only)) {}

  /// Adds up to 32 MiB of the partition's entries that it reads to `copies`, unless that is null.
  /// Errors: I/O errors.
  Result<IndexedPartition> find(const TopicPartition& name, EncodedEntries* copies = nullptr);
  /// The partitions that have entries. Errors: kDamaged if a journal is corrupt; I/O errors.
  Result<std::set<TopicPartition>> partitions();

 private:
  using TopicId = std::array<std::uint8_t, 16>;
  static constexpr std::uint64_t kNoLoss = std::numeric_limits<std::uint64_t>::max();
  struct Journal {
    std::shared_ptr<File> file;
    JournalHeader header;
    std::int64_t next_position = 0;  // of the first frame that was not read
    std::uint64_t next_sequence = 0;
    std::uint64_t first_lost = kNoLoss;  // the first frame that was skipped as invalid
    Status corruption;
    std::map<TopicPartition, std::map<TopicId, std::vector<IndexedEntry>>> entries;

    void advance_to(const JournalHeader& newer);
  };

  /// Where a lookup copies the entries of one partition.
  struct Copies {
    const TopicPartition* name = nullptr;
    EncodedEntries* entries = nullptr;  // null: nothing is copied
    std::int64_t bytes_left = std::int64_t{32} << 20;
  };

  Status update_all(Copies copies) ONCELOG_REQUIRES(mutex_);
  Result<bool> scan_before_header(const std::shared_ptr<File>& file, Journal& journal,
                                  Copies& copies) const;
  Status update(const std::shared_ptr<File>& file, Journal& journal, Copies& copies) const;
  Status scan(JournalReader& reader, Journal& journal, Copies& copies) const;
  void add(const JournalReader& reader, const JournalEntry& entry, Journal& journal,
           Copies& copies) const;

  FileSystem& files_;
  const std::string data_dir_;
  const std::optional<TopicPartition> only_;
  Mutex mutex_;
  std::map<JournalNumber, Journal> journals_ ONCELOG_GUARDED_BY(mutex_);
};

/// The journals of a data directory. If it cannot be listed, only the first one is looked for.
Result<std::vector<JournalNumber>> find_journals(FileSystem& files, const std::string& data_dir);

}  // namespace oncelog
