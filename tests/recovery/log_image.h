// Partition directories built batch by batch on a simulated disk, for tests of opening them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/sim.h"
#include "oncelog/sim_disk.h"

#include "index/sidecar.h"
#include "recovery/plan/recover.h"
#include "storage/segment/file_names.h"

namespace oncelog::test {

struct BatchSpec {
  int records = 1;
  std::size_t value_bytes = 10;
  ProducerId producer_id = kNoProducerId;
  ProducerEpoch producer_epoch = 0;
  Sequence sequence = 0;
  bool transactional = false;
  TimestampMs timestamp = 1000;
  LeaderEpoch leader_epoch = 0;
};

/// Where a batch was put.
struct Placed {
  Offset segment = 0;
  std::int64_t position = 0;
  std::int64_t end = 0;
  Offset first_offset = 0;
  Offset last_offset = 0;
};

class LogImage {
 public:
  static constexpr const char* kDirectory = "root/topic-0";

  /// The next batch, at the log's end.
  Placed add(const BatchSpec& spec = {});
  Placed add_marker(ProducerId producer_id, ProducerEpoch epoch, bool commit);
  /// Skips offsets, as compaction does.
  void skip_to(Offset offset) { next_offset_ = offset; }
  /// The next batch begins a segment.
  void roll() { segments_[next_offset_]; }
  /// As retention does, its index files aside.
  void remove(Offset base) { segments_.erase(base); }
  /// Bytes of a segment's log file, to be damaged by the test.
  std::vector<std::byte>& log(Offset base) { return segments_.at(base); }
  Offset next_offset() const { return next_offset_; }
  /// Another file of the directory.
  std::vector<std::byte>& file(const std::string& name) { return files_[name]; }

  /// A new disk with the directory on it, everything durable.
  std::shared_ptr<SimDisk> disk() const;
  /// The sidecar that a log of ours would have written now, having written that recovery point.
  Sidecar sidecar(std::int64_t window_bytes, Offset recovery_point = 0) const;
  /// Adds it, so that the batches that follow come after it.
  void checkpoint(std::int64_t window_bytes, Offset recovery_point = 0);
  /// Index files and epoch history as a log of ours keeps them.
  void write_indexes();

 private:
  Placed put(std::vector<std::byte> bytes, int records, LeaderEpoch leader_epoch);

  std::map<Offset, std::vector<std::byte>> segments_{{0, {}}};
  std::map<std::string, std::vector<std::byte>> files_;
  Offset next_offset_ = 0;
};

std::string log_name(Offset base);

/// Options with small limits and a fixed clock.
RecoverOptions small_options();
/// analyse and apply on a disk, lowering `root` as a store would.
Result<LoadedLog> recover_on(SimDisk& disk, CheckpointedState& root, const RecoverOptions& options);
Result<LoadedLog> recover_on(const LogImage& image, CheckpointedState root,
                             const RecoverOptions& options = small_options());

/// What the root says of a log whose everything below `recovery_point` was flushed.
inline CheckpointedState root_at(Offset recovery_point, bool clean = false) {
  CheckpointedState root;
  root.recovery_point = recovery_point;
  root.clean = clean;
  return root;
}

inline constexpr std::int64_t kWindow = 8192;

inline RecoverOptions on_damage(OnDamage policy) {
  RecoverOptions options = small_options();
  options.on_damage = policy;
  return options;
}

inline void flip(std::vector<std::byte>& bytes, std::int64_t position) {
  bytes.at(static_cast<std::size_t>(position)) ^= std::byte{0x10};
}

inline void zero(std::vector<std::byte>& bytes, std::int64_t begin, std::int64_t end) {
  std::fill(bytes.begin() + begin, bytes.begin() + end, std::byte{0});
}

}  // namespace oncelog::test
