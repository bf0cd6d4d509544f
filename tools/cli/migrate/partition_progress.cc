// Converts progress to and from a committed offset.
#include "tools/cli/migrate/partition_progress.h"

#include "tools/common/json.h"

namespace oncelog::tools::migrate {

GroupOffset encode_progress(const PartitionProgress& progress) {
  Json restore = Json::object();
  for (const auto& [name, value] : progress.restore)
    restore.set(name, value);
  return {progress.target_end, to_text(Json::object({{"oncelogMigrate", 1},
                                                     {"phase", static_cast<int>(progress.phase)},
                                                     {"fingerprint", progress.fingerprint},
                                                     {"records", progress.records},
                                                     {"sourceEnd", progress.source_end},
                                                     {"groups", progress.groups_fingerprint},
                                                     {"transactional", progress.transactional},
                                                     {"restore", restore}}))};
}

std::optional<PartitionProgress> decode_progress(const GroupOffset& committed) {
  const Result<Json> parsed = parse_json(committed.metadata);
  if (!parsed.ok() || (*parsed)["oncelogMigrate"].as_integer() != 1) return std::nullopt;
  const Json& fields = *parsed;
  const std::int64_t phase = fields["phase"].as_integer(-1);
  if (phase < 0 || phase > static_cast<int>(Phase::kDone)) return std::nullopt;
  PartitionProgress out;
  out.phase = static_cast<Phase>(phase);
  out.fingerprint = fields["fingerprint"].as_integer();
  out.records = fields["records"].as_integer();
  out.source_end = fields["sourceEnd"].as_integer();
  out.groups_fingerprint = fields["groups"].as_integer();
  out.transactional = fields["transactional"].as_bool(true);
  out.target_end = committed.offset;
  for (const auto& [name, value] : fields["restore"].members())
    out.restore[name] = value.as_string();
  return out;
}

}  // namespace oncelog::tools::migrate
