// `oncelog groups`: shows, resets and deletes the positions of consumer groups.
#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/partition_directory.h"

#include "tools/common/commands.h"
#include "tools/common/json.h"
#include "tools/common/partition/group_edit.h"
#include "tools/common/partition/group_positions.h"
#include "tools/common/partition/partition.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"
#include "tools/common/times.h"

namespace oncelog::tools {
namespace {

struct GroupsArguments {
  std::vector<std::string> data_dirs;
  std::string group;
  std::vector<std::string> topics;
  std::optional<std::int64_t> to_offset;
  TimeArgument to_datetime;
  bool to_earliest = false;
  bool to_latest = false;
  bool deletes = false;
  bool executes = false;
  bool json = false;

  std::ptrdiff_t changes() const {
    const std::array all{to_offset.has_value(), to_datetime.is_given(), to_earliest, to_latest,
                         deletes};
    return std::ranges::count(all, true);
  }
};

Error groups_usage_error(std::string message) {
  return make_error(ErrorCode::kInvalidArgument, std::move(message));
}

Result<std::optional<ResetTarget>> reset_target_of(const GroupsArguments& arguments) {
  using Kind = ResetTarget::Kind;
  std::optional<ResetTarget> target;
  if (arguments.to_offset) target = {Kind::kOffset, *arguments.to_offset};
  if (arguments.to_earliest) target = ResetTarget{Kind::kEarliest};
  if (arguments.to_latest) target = ResetTarget{Kind::kLatest};
  ONCELOG_TRY_ASSIGN(const auto time, arguments.to_datetime.parse("--to-datetime"));
  if (time) target = {Kind::kTime, *time};
  return target;
}

Result<PositionQuery> position_query_of(const GroupsArguments& arguments) {
  constexpr const char* kChanges =
      "--to-offset, --to-datetime, --to-earliest, --to-latest and --delete";
  if (arguments.changes() > 1)
    return groups_usage_error(text("{} are mutually exclusive", kChanges));
  if (arguments.changes() == 0 && arguments.executes)
    return groups_usage_error(text("--execute needs one of {}", kChanges));
  if (arguments.changes() == 1 && arguments.group.empty())
    return groups_usage_error("a reset or deletion needs --group");
  PositionQuery query{{}, arguments.group};
  ONCELOG_TRY_ASSIGN(query.reset, reset_target_of(arguments));
  for (const std::string& topic : arguments.topics) {
    ONCELOG_TRY_ASSIGN(query.topics.emplace_back(), parse_topic_selection(topic));
  }
  ONCELOG_TRY_ASSIGN(const auto io, system_io());
  for (const std::string& path : arguments.data_dirs) {
    ONCELOG_TRY_ASSIGN(const PartitionListing listing, list_partitions(io->files(), path));
    if (!listing.is_data_dir)
      return groups_usage_error("this is a partition; name its data directory").at(path);
    query.data_dirs.push_back(absolute_path(path));
  }
  return query;
}

std::string position_note(const GroupPosition& position) {
  const Offset offset = position.stored.offset;
  if (!position.log.ok())
    return position.log.error().code == ErrorCode::kNotFound ? "no such log" : "unreadable log";
  if (offset > position.log->log_end) return "past the log end";
  if (offset >= 0 && offset < position.log->log_start)
    return text("{} deleted", offset_range_text(offset, position.log->log_start - 1));
  return position.stored.pending ? "commit pending" : "";
}

void print_position_table(const std::vector<GroupPosition>& positions, bool resets) {
  using Row = std::vector<std::string>;
  const auto cell = [](std::int64_t value) { return value < 0 ? "-" : std::to_string(value); };
  std::vector<Row> rows{{"GROUP", "TOPIC", "PARTITION", "CURRENT-OFFSET", "LOG-END-OFFSET", "LAG"}};
  if (resets) rows.back().insert(rows.back().end(), {"NEW-OFFSET", "NEW-LAG"});
  for (const GroupPosition& one : positions) {
    const GroupOffset& stored = one.stored;
    Row row{escape_controls(one.group),
            escape_controls(stored.partition.topic),
            cell(stored.partition.partition),
            cell(stored.offset),
            cell(one.log.ok() ? one.log->high_watermark : -1),
            cell(one.lag_at(stored.offset))};
    if (resets) row.insert(row.end(), {cell(one.target), cell(one.lag_at(one.target))});
    row.push_back(position_note(one));
    rows.push_back(std::move(row));
  }
  std::vector<std::size_t> widths(rows.back().size());
  for (const Row& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i)
      widths.at(i) = std::max(widths.at(i), row[i].size());
  }
  for (const Row& row : rows) {
    std::string line;
    for (std::size_t i = 0; i < row.size(); ++i)
      line += text("{:<{}}", row[i], widths.at(i) + 2);
    write_line(stdout, line.erase(line.find_last_not_of(' ') + 1));
  }
}

Json group_position_json(const GroupPosition& one) {
  const auto known = [](std::int64_t value) { return value < 0 ? Json() : Json(value); };
  Json out = Json::object({{"group", one.group},
                           {"topic", one.stored.partition.topic},
                           {"partition", one.stored.partition.partition},
                           {"offset", known(one.stored.offset)},
                           {"commitTimestamp", known(one.stored.commit_ms)},
                           {"pending", one.stored.pending},
                           {"logStartOffset", known(one.log.ok() ? one.log->log_start : -1)},
                           {"logEndOffset", known(one.log.ok() ? one.log->high_watermark : -1)},
                           {"lag", known(one.lag_at(one.stored.offset))}});
  if (one.target == kNoOffset) return out;
  out.set("newOffset", one.target);
  out.set("newLag", one.lag_at(one.target));
  return out;
}

/// Returns the exit code.
int report_positions(const GroupsArguments& arguments,
                     const std::vector<GroupPosition>& positions) {
  int code = kExitFine;
  Json all = Json::array();
  for (const GroupPosition& one : positions) {
    all.push(group_position_json(one));
    if (!one.log.ok() && one.log.error().code != ErrorCode::kNotFound && !arguments.deletes)
      code = std::max(code, fail(one.log.error()));
  }
  const std::string count = count_text(positions.size(), "offset");
  if (arguments.json) {
    Json report = Json::object({{"ok", code == kExitFine}, {"offsets", std::move(all)}});
    if (arguments.changes() > 0) report.set("dryRun", !arguments.executes);
    print_line("{}", to_text(report));
  } else if (arguments.executes) {
    print_line("{} {}", arguments.deletes ? "deleted" : "reset", count);
  } else if (arguments.changes() > 0) {
    print_line("nothing was changed; add --execute to {} {}",
               arguments.deletes ? "delete" : "reset", count);
  }
  return code;
}

Result<int> run_groups(const GroupsArguments& arguments) {
  ONCELOG_TRY_ASSIGN(const PositionQuery query, position_query_of(arguments));
  if (arguments.changes() > 0) ONCELOG_TRY(check_groups_are_local(query.data_dirs));
  std::vector<GroupPosition> shown;
  const auto show = [&](const std::vector<GroupPosition>& positions) {
    shown = positions;
    if (!arguments.json) print_position_table(positions, query.reset.has_value());
  };
  if (arguments.executes) {
    ONCELOG_TRY(edit_group(query, show));
  } else {
    ONCELOG_TRY_ASSIGN(const std::vector<GroupPosition> positions, read_group_positions(query));
    show(positions);
  }
  return report_positions(arguments, shown);
}

}  // namespace

void add_groups(Cli& cli) {
  const auto arguments = std::make_shared<GroupsArguments>();
  cli.add("groups",
          "Show, reset or delete the offsets of consumer groups.\n"
          "Lists each committed offset and its lag, also while the store is running.\n"
          "A reset or deletion is only shown unless you add --execute, which locks the\n"
          "data directories, so the job or broker must be stopped.\n"
          "Only local replicas are read and changed, so in a cluster use\n"
          "kafka-consumer-groups.sh.\n"
          "\n"
          "With --json, each element of \"offsets\" has group, topic, partition, offset,\n"
          "commitTimestamp, pending, logStartOffset, logEndOffset and lag. A reset adds\n"
          "newOffset and newLag. An unknown value is null.\n"
          "\n"
          "A time is a date with an optional time and zone, such as 2024-05-01 or\n"
          "'2024-05-01 14:00+0200', or 13 digits of ms since 1970, or 0. The default zone\n"
          "is UTC. Other numbers are refused, because they are usually seconds or dates.",
          "oncelog groups data --group billing --to-datetime 2024-05-01 --execute")
      .paths("DATA_DIR", arguments->data_dirs, "all data directories of the store")
      .text("--group", arguments->group, "only this group; required for a change")
      .texts("--topic", arguments->topics, "only this topic, or its partitions as in orders:0,1")
      .number("--to-offset", arguments->to_offset, "reset to this offset", 0)
      .text("--to-datetime", arguments->to_datetime.value,
            "reset to the first record at or after this time: 13 digits of ms since 1970, or "
            "2024-05-01T12:00:00Z")
      .flag("--to-earliest", arguments->to_earliest, "reset to the log start offset")
      .flag("--to-latest", arguments->to_latest, "reset to the log end offset")
      .flag("--delete", arguments->deletes, "delete the group, or with --topic only those offsets")
      .flag("--execute", arguments->executes, "make the change")
      .flag("--json", arguments->json, "print a JSON object")
      .action([arguments] {
        const Result<int> code = run_groups(*arguments);
        return code.ok() ? *code : fail(code.error());
      });
}

}  // namespace oncelog::tools
