// Looks for transactions and group offsets only if the source is or was in use.
#include "txn/offline/consistency_check.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "oncelog/inspect.h"

#include "recovery/inspect/journal_cache.h"
#include "txn/offline/offline_load.h"
#include "txn/records/offset_records.h"

namespace oncelog {
namespace {

bool is_transactional_producer(const ProducerInfo& producer) {
  return producer.txn_first_offset != kNoOffset ||
         producer.coordinator_epoch != kNoCoordinatorEpoch;
}

/// Why a partition must agree with others, if one must. The copy itself reports one that cannot be
/// read. The producers show transactions even if the coordinator is in another data directory.
std::optional<std::string> find_dependency(FileSystem& files,
                                           const std::vector<std::string>& partitions) {
  JournalCache cached(files);
  for (const std::string& path : partitions) {
    // The transactions of an expired producer still tie the partition to others.
    const auto loaded = load_offline_log(cached, path, {}, ExpiredProducers::kKept);
    if (!loaded.ok() || (*loaded)->log.log_end == 0) continue;
    const TopicPartition name = (*loaded)->directory.name.value_or(TopicPartition());
    if (name.topic == kOffsetsLogTopic) return to_string(name) + " has group offsets";
    for (const auto& [producer_id, entry] : (*loaded)->log.producers.producers()) {
      if (is_transactional_producer(describe_producer(producer_id, entry)))
        return to_string(name) + " has transactions";
    }
  }
  return std::nullopt;
}

Error inconsistency_error(std::string_view use, const std::string& dependency) {
  return make_error(ErrorCode::kPolicyViolation,
                    "the data directory " + std::string(use) + " and " + dependency +
                        ", so a job that runs on the copy could duplicate or lose records; stop "
                        "the source, or call Store::back_up in its program, or accept this with "
                        "--allow-inconsistent or CopyOptions::allows_inconsistent");
}

}  // namespace

/// Also true if that cannot be ruled out.
bool ConsistencyCheck::may_be_in_use() const {
  const Result<std::shared_ptr<File>> lock =
      source_files_.open(source_.data_dir + "/.lock", OpenMode::kRead);
  if (!lock.ok()) return lock.error().code != ErrorCode::kNotFound;
  // It fails on a file system without locks, where no store can run.
  const Result<bool> is_locked = (*lock)->is_locked();
  return is_locked.ok() && *is_locked;
}

Status ConsistencyCheck::before_copy() {
  ONCELOG_TRY_ASSIGN(const FileStat directory, source_files_.stat(source_.data_dir));
  modified_ms_ = directory.modified_ms;
  was_in_use_ = may_be_in_use();
  if (!was_in_use_ || source_.partitions.size() < 2) return {};
  const std::optional<std::string> dependency = find_dependency(source_files_, source_.partitions);
  if (!dependency) return {};
  return inconsistency_error("is in use", *dependency).at(source_.data_dir);
}

Status ConsistencyCheck::after_copy() const {
  if (source_.partitions.size() < 2) return {};
  const Result<FileStat> directory = source_files_.stat(source_.data_dir);
  if (!was_in_use_ && !may_be_in_use() && directory.ok() && directory->modified_ms == modified_ms_)
    return {};
  const std::optional<std::string> dependency = find_dependency(source_files_, source_.partitions);
  if (!dependency) return {};
  return inconsistency_error("was used during the copy", *dependency).at(source_.data_dir);
}

}  // namespace oncelog
