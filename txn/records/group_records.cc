// Encodes and decodes group metadata records.
#include "txn/records/group_records.h"

#include <cstdint>
#include <utility>

#include "storage/format/message.h"

namespace oncelog {
namespace {

constexpr std::int16_t kRebalanceTimeoutVersion = 1;
constexpr std::int16_t kStateTimeVersion = 2;
constexpr std::int16_t kInstanceVersion = 3;
constexpr std::int16_t kWrittenGroupVersion = 3;
constexpr std::int16_t kFlexibleGroupVersion = 4;

GroupMember read_member(MessageReader& in, std::int16_t version) {
  GroupMember member;
  member.id = in.string();
  if (version >= kInstanceVersion) member.instance_id = in.nullable_string();
  member.client_id = in.string();
  member.client_host = in.string();
  if (version >= kRebalanceTimeoutVersion) {
    member.rebalance_timeout_ms = in.integer<std::int32_t>();
  }
  member.session_timeout_ms = in.integer<std::int32_t>();
  if (version < kRebalanceTimeoutVersion) member.rebalance_timeout_ms = member.session_timeout_ms;
  member.subscription = in.bytes();
  member.assignment = in.bytes();
  in.tagged_fields();
  return member;
}

}  // namespace

std::string encode_group_value(const GroupMetadata& group) {
  MessageWriter out(MessageForm::kPlain);
  out.integer(kWrittenGroupVersion);
  out.string(group.protocol_type);
  out.integer(group.generation);
  out.nullable_string(group.protocol);
  out.nullable_string(group.leader);
  out.integer(group.state_ms);
  out.array_count(group.members.size());
  for (const GroupMember& member : group.members) {
    out.string(member.id);
    out.nullable_string(member.instance_id);
    out.string(member.client_id);
    out.string(member.client_host);
    out.integer(member.rebalance_timeout_ms);
    out.integer(member.session_timeout_ms);
    out.bytes(member.subscription);
    out.bytes(member.assignment);
  }
  return std::move(out).take();
}

Result<GroupMetadata> decode_group_value(std::string group, std::span<const std::byte> bytes) {
  GroupMetadata out{.group = std::move(group)};
  MessageReader in(bytes, MessageForm::kPlain);
  const auto version = in.integer<std::int16_t>();
  if (version < 0 || version > kFlexibleGroupVersion) {
    return make_error(ErrorCode::kUnsupportedFormat, "group version " + std::to_string(version) +
                                                         " in __consumer_offsets is not supported");
  }
  if (version >= kFlexibleGroupVersion) in.set_form(MessageForm::kFlexible);
  out.protocol_type = in.string();
  out.generation = in.integer<std::int32_t>();
  out.protocol = in.nullable_string();
  out.leader = in.nullable_string();
  if (version >= kStateTimeVersion) out.state_ms = in.integer<TimestampMs>();
  const std::size_t count = in.array_count().value_or(0);
  for (std::size_t i = 0; i < count && !in.failed(); ++i)
    out.members.push_back(read_member(in, version));
  in.tagged_fields();
  ONCELOG_TRY(in.finish("__consumer_offsets group metadata"));
  return out;
}

}  // namespace oncelog
