// An exactly-once consume-transform-produce pipeline, the workload of `oncelog demo pipeline`.
//
//   words (2 partitions) --> count each word --> counts    the compacted changelog of the counts
//                                            --> results   each input record with its count
//
// One transaction writes both topics and commits the offsets of the group.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/consumer.h"
#include "oncelog/producer.h"

namespace oncelog::tools::demo {

inline constexpr std::int32_t kInputPartitions = 2;
inline constexpr const char* kPipelineGroup = "word-count";
TopicPartition input_partition(std::int32_t partition);
TopicPartition counts_partition();
TopicPartition results_partition();

/// A key or value as text; empty when it is null.
std::string record_text(const OptionalBytes& bytes);

/// Opens a store with the topics above, a coordinator and an offset store.
Result<Backend> open_backend(const std::string& directory,
                             CommitStrategy commit = CommitStrategy::kSharedJournal);
/// Closes it cleanly.
Status close_backend(Backend& backend);

enum class Guarantee : std::uint8_t {
  kExactlyOnce,
  kAtLeastOnce,  ///< without transactions, so a crash can count a record twice
};

/// One input record as it was counted.
struct CountedRecord {
  std::int32_t partition = 0;
  Offset offset = 0;
  std::int64_t count = 0;  ///< of its word, this one included
};
std::string encode(const CountedRecord& record);
/// Returns nothing for invalid text.
std::optional<CountedRecord> decode_counted(std::string_view text);

class Pipeline {
 public:
  /// Fences the previous instance, and restores the counts.
  static Result<std::unique_ptr<Pipeline>> open(const Backend& backend, Guarantee guarantee);
  Pipeline(const Pipeline&) = delete;
  Pipeline& operator=(const Pipeline&) = delete;
  ~Pipeline() = default;

  /// Processes one poll and returns its record count. Waits up to `timeout_ms` for the first.
  /// After an error, discard this object: its counts may not have been committed.
  Result<std::size_t> step(std::int64_t timeout_ms);

 private:
  Pipeline(Backend backend, Guarantee guarantee)
      : backend_(std::move(backend)), guarantee_(guarantee) {}
  Status restore_counts();
  Status process(const ConsumedRecord& one);

  Backend backend_;
  Guarantee guarantee_;
  std::unique_ptr<Producer> producer_;
  std::unique_ptr<Consumer> consumer_;
  std::map<std::string, std::int64_t> counts_;
};

/// The contents of the logs after all input was processed.
struct PipelineCheck {
  std::int64_t inputs = 0;
  std::int64_t repeated = 0;  ///< counted more than once
  std::int64_t missing = 0;   ///< never counted
  std::int64_t words = 0;
  std::vector<std::string> violations;  ///< inconsistencies between the topics and offsets
};
/// An error: something could not be read.
Result<PipelineCheck> check_pipeline(const Backend& backend);

struct WorkerOptions {
  std::string directory;
  Guarantee guarantee = Guarantee::kExactlyOnce;
  bool two_instances = false;  ///< which fence each other
  bool finish = false;         ///< produce no input, process the rest and return
  std::uint64_t seed = 0;
  CommitStrategy commit = CommitStrategy::kSharedJournal;
};
/// Produces input and runs pipelines until the process is killed. Reports 'c' for each transaction
/// and 'f' when a pipeline was fenced. Returns the exit code.
int run_worker(const WorkerOptions& options, const std::function<void(char)>& notify);

}  // namespace oncelog::tools::demo
