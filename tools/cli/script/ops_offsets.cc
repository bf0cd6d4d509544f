// Script operations on committed offsets.
#include <string>
#include <utility>
#include <vector>

#include "oncelog/offset_store.h"

#include "tools/cli/script/engine.h"
#include "tools/common/partition/partition.h"

namespace oncelog::tools::script {

Result<Json> run_commit_offsets(OffsetStore& offsets, const Json& fields) {
  const std::string group(fields["group"].as_string());
  std::vector<GroupOffset> commits;
  for (const auto& [log, offset] : fields["offsets"].members()) {
    const auto partition = parse_partition_name(log);
    if (!partition) {
      return make_error(ErrorCode::kInvalidArgument,
                        '"' + log + "\" is not of the form <topic>-<partition>");
    }
    commits.push_back({.partition = *partition, .offset = offset.as_integer(-1)});
  }
  OffsetCommit how;
  how.producer.id = fields["producerId"].as_integer(-1);
  how.producer.epoch = static_cast<ProducerEpoch>(fields["producerEpoch"].as_integer(-1));
  if (how.producer.id != kNoProducerId) {
    const auto version = static_cast<int>(fields["transactionVersion"].as_integer(1));
    ONCELOG_TRY_ASSIGN(how.guard, offsets.start_verification(group, how.producer, version));
  }
  ONCELOG_TRY(offsets.commit(group, commits, how));
  return Json::object();
}

Result<Json> run_offsets(OffsetStore& offsets, const Json& fields) {
  ONCELOG_TRY_ASSIGN(const std::vector<GroupOffset> found,
                     offsets.offsets(std::string(fields["group"].as_string())));
  Json committed = Json::object();
  Json::Array pending;
  for (const GroupOffset& offset : found) {
    const std::string partition = to_string(offset.partition);
    if (offset.offset != kNoOffset) committed.set(partition, offset.offset);
    if (offset.pending) pending.emplace_back(partition);
  }
  return Json::object({{"offsets", std::move(committed)}, {"pending", std::move(pending)}});
}

}  // namespace oncelog::tools::script
