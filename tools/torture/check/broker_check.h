// Checks the data directories as Kafka would load them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/log_options.h"

#include "tools/torture/check/broker_files.h"
#include "tools/torture/check/history.h"
#include "tools/torture/check/violation.h"
#include "tools/torture/kafka/loader.h"

namespace oncelog::torture {

struct BrokerOptions {
  Crash crash = Crash::kPower;
  /// By log number. The last one also applies to all further logs.
  std::vector<kafka::LoaderConfig> configs = {kafka::LoaderConfig{}};
};

/// Has Kafka load each log with the log's own settings.
BrokerOptions broker_options_of(const std::vector<LogOptions>& logs, Crash crash,
                                TimestampMs now_ms);

/// The result of loading one partition directory as Kafka does.
struct BrokerView {
  struct Batch {
    Offset first_offset = 0;
    Offset last_offset = 0;
    std::uint64_t content = 0;
    bool shown = false;  ///< to a read_committed consumer
  };
  bool torn_base_offset = false;
  Offset torn_sealed_segment = kNoOffset;
  std::string wrong_trusted_file;
  std::string loader_error;
  bool loaded = false;  ///< Kafka was asked; the remaining members are its response
  std::string refused;
  Offset log_start = 0;
  std::vector<Batch> batches;
};

/// Checks that Kafka could take over the directories as they are, after a crash or a clean close.
/// The stored files are always checked. With a loader (kafka/loader.h), Kafka must also serve every
/// batch that has to survive, and show read_committed consumers nothing aborted or open.
///
/// Remembers what it made of the last directories, since the crash states of a run share many.
/// THREADS  one at a time.
class BrokerCheck {
 public:
  std::vector<Violation> run(FileSystem& files, const std::vector<std::string>& data_dirs,
                             const History& history, const BrokerOptions& options,
                             CheckCounts& checks);

  /// Forgets the directories seen before.
  void forget() { seen_.clear(); }

 private:
  struct Seen {
    std::uint64_t low = 0;
    BrokerView view;
  };
  const BrokerView& view_of(const PartitionFiles& partition, const DataDirFiles& data_dir,
                            const kafka::LoaderConfig& config, const std::string& name);

  Replay replay_;
  std::unordered_map<std::uint64_t, Seen> seen_;  ///< by the high half of the content's hash
  PartitionFiles partition_;
};

/// The same for a single check.
std::vector<Violation> check_broker(FileSystem& files, const std::vector<std::string>& data_dirs,
                                    const History& history, const BrokerOptions& options,
                                    CheckCounts& checks);

}  // namespace oncelog::torture
