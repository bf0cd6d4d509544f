// A job's table, and the deletion of its consumed input.
//
// Each transaction of the `Producer` erases the table's only key, and puts a new one. A second key
// therefore shows that an erased or aborted one came back.
#include <algorithm>
#include <string>
#include <vector>

#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

constexpr const char* kTableTopic = "state";

Result<std::vector<std::string>> keys_of_table(const Table& table) {
  std::vector<std::string> keys;
  ONCELOG_TRY(table.for_each([&keys](std::string_view key, std::string_view /*value*/) {
    keys.emplace_back(key);
    return true;
  }));
  return keys;
}

/// Only in runs with bulk data does the changelog grow enough for the table to compact it.
void compact_changelog(Node& node) {
  const Result<std::shared_ptr<Log>> log = node.store().find_log({kTableTopic, 0});
  if (log.ok() && node.judge("Log::roll", (*log)->roll().status()))
    node.judge("Log::compact", (*log)->compact().status(), {ErrorCode::kBusy});
}

}  // namespace

std::vector<OpenOutcome> open_table_log(Node& node) {
  const TopicPartition name{kTableTopic, 0};
  if (std::ranges::count(node.store().logs(), name, &LogSummary::name) == 0) return {};
  return {{name, node.store().open_log(name)}};
}

bool open_table(Node& node, Client& client) {
  auto table = Table::open(*client.producer, kTableTopic);
  if (!transactional_call(node, "Table::open", table.status())) return false;
  client.table = std::move(table).value();
  check_table(node, client);
  return true;
}

bool change_table(Node& node, Client& client, sim::Random& random) {
  const Result<std::vector<std::string>> keys = keys_of_table(*client.table);
  if (!transactional_call(node, "Table::for_each", keys.status())) return false;
  for (const std::string& key : *keys) {
    if (!transactional_call(node, "Table::erase", client.table->erase(key))) return false;
  }
  const RecordId id = ++node.known.last_id;
  node.known.table_key.push_back({id, client.transaction, true});
  const std::string value(node.swarm.has_bulk ? 2 * draw_bulk_bytes(random) : 9, 'v');
  if (!transactional_call(node, "Table::put", client.table->put(std::to_string(id), value)))
    return false;
  if (!node.swarm.has_bulk && !node.world.is_overlapping && random.percent(30))
    compact_changelog(node);
  return true;
}

void check_table(Node& node, const Client& client) {
  const Result<std::vector<std::string>> keys = keys_of_table(*client.table);
  if (!transactional_call(node, "Table::for_each", keys.status())) return;
  node.expect(keys->size() <= 1, Invariant::kCameBack, 0, "the table has an erased or aborted key");
  const std::int64_t key = keys->empty() ? -1 : std::stoll(keys->front());
  if (const auto finding = reconcile(node.known.table_key, key, node.known.outcomes))
    node.fail(finding->invariant, 0, "the table has the wrong key " + std::to_string(key));
}

/// Two new groups commit in one log, so the topic's other logs must keep all their records.
void delete_consumed_input(Node& node, std::size_t log, sim::Random& random) {
  if (node.session.backend.offsets == nullptr) return;
  roll_log(node, log, random);
  if (!node.can_append(log)) return;
  const LogOffsets offsets = node.handle(log).offsets();
  std::vector<std::string> groups;
  Offset lowest = kUnlimited;
  while (groups.size() < 2) {
    const Offset offset = random.percent(60)
                              ? std::max(offsets.log_start, offsets.high_watermark)
                              : draw_offset(offsets.log_start, offsets.high_watermark, random);
    groups.push_back("reader-" + std::to_string(++node.known.last_id));
    const Status committed =
        node.session.backend.offsets->commit(groups.back(), {{name_of_log(log), offset}});
    if (!node.succeeded("OffsetStore::commit", committed)) return;
    lowest = std::min(lowest, offset);
  }
  node.incarnation(log).allow_removal_below(lowest);
  const Status deleted = node.session.backend.delete_consumed("t", groups);
  if (!node.judge("Backend::delete_consumed", deleted,
                  {ErrorCode::kPolicyViolation, ErrorCode::kNotOpen}))
    return;
  if (node.handle(log).offsets().log_start > offsets.log_start)
    ++node.report.tally.calls["Backend::delete_consumed"];
}

}  // namespace oncelog::torture::store_level
