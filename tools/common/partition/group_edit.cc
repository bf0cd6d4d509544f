// Opens only the offset store, so no transaction is ended and no data log is changed.
#include "tools/common/partition/group_edit.h"

#include <memory>
#include <utility>

#include "oncelog/offset_store.h"

#include "tools/common/metadata/member_marker.h"
#include "tools/common/partition/partition_writer.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

constexpr const char* kKafkaGroupTool = "start the broker and use kafka-consumer-groups.sh";

/// A job with thousands of partitions has more offsets than one commit can hold.
Status commit_in_parts(OffsetStore& store, const std::string& group,
                       const std::vector<GroupOffset>& offsets) {
  Status committed = store.commit(group, offsets);
  if (committed.ok() || committed.error().code != ErrorCode::kMessageTooLarge || offsets.size() < 2)
    return committed;
  const auto middle = offsets.begin() + std::ssize(offsets) / 2;
  ONCELOG_TRY(commit_in_parts(store, group, {offsets.begin(), middle}));
  return commit_in_parts(store, group, {middle, offsets.end()});
}

Status reset_positions(OffsetStore& store, const std::string& group,
                       const std::vector<GroupPosition>& positions) {
  std::vector<GroupOffset> offsets;
  offsets.reserve(positions.size());
  for (const GroupPosition& position : positions)
    offsets.push_back({.partition = position.stored.partition, .offset = position.target});
  return commit_in_parts(store, group, offsets);
}

Status delete_positions(OffsetStore& store, const PositionQuery& query,
                        const std::vector<GroupPosition>& positions) {
  std::vector<TopicPartition> partitions;
  partitions.reserve(positions.size());
  for (const GroupPosition& position : positions)
    partitions.push_back(position.stored.partition);
  // The members are deleted first, because only a group with offsets is found by a second attempt.
  ONCELOG_TRY_ASSIGN(const GroupType type, store.group_type(query.group));
  if (query.topics.empty() && type != GroupType::kNone && type != GroupType::kShare)
    ONCELOG_TRY(store.forget_group(query.group));
  return store.remove(query.group, partitions);
}

Status edit_group_once(const std::shared_ptr<Io>& io, const PositionQuery& query,
                       const ShowPositions& show) {
  ONCELOG_TRY_ASSIGN(const auto store, open_store(query.data_dirs, io, show != nullptr));
  const auto edit = [&]() -> Status {
    ONCELOG_TRY_ASSIGN(const std::vector<GroupPosition> positions, read_group_positions(query));
    ONCELOG_TRY_ASSIGN(const auto offsets, OffsetStore::open(store));
    if (show) show(positions);
    return query.reset ? reset_positions(*offsets, query.group, positions)
                       : delete_positions(*offsets, query, positions);
  };
  Status edited = edit();
  Status closed = store->close();
  return edited.ok() ? std::move(closed) : std::move(edited);
}

}  // namespace

Status check_groups_are_local(const std::vector<std::string>& data_dirs) {
  ONCELOG_TRY_ASSIGN(const auto io, system_io());
  for (const std::string& data_dir : data_dirs)
    ONCELOG_TRY(refuse_member_directory(io->files(), data_dir, kKafkaGroupTool));
  ONCELOG_TRY_ASSIGN(const auto store, ReadOnlyStore::open({data_dirs, io}));
  ONCELOG_TRY_ASSIGN(const std::vector<TopicPartition> logs, store->logs());
  std::int32_t expected = 0;
  for (const TopicPartition& name : logs) {
    if (name.topic != "__consumer_offsets" || name.partition == expected++) continue;
    return make_error(ErrorCode::kPolicyViolation,
                      text("__consumer_offsets-{} is missing; list all data directories, or {}",
                           expected - 1, kKafkaGroupTool));
  }
  return {};
}

Status edit_group(const PositionQuery& query, const ShowPositions& show) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<Io> preview, writer_io(true));
  ONCELOG_TRY(edit_group_once(preview, query, nullptr));  // a refusal changes nothing
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<Io> io, writer_io(false));
  return edit_group_once(io, query, show);
}

}  // namespace oncelog::tools
