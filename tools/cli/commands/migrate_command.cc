// `oncelog migrate`: moves a stopped data directory into a Kafka cluster.
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "tools/cli/migrate/cluster_migration.h"
#include "tools/cli/migrate/file_export.h"
#include "tools/common/commands.h"
#include "tools/common/io_files.h"
#include "tools/common/json.h"
#include "tools/common/partition/partition.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct MigrateArguments {
  std::vector<std::string> directories;
  std::string to_files;
  std::string config_file;
  std::vector<std::string> properties;
  std::optional<std::int64_t> replication_factor;
  std::int64_t timeout_ms = 60'000;
  migrate::SourceOptions source;
  migrate::TargetOptions target;
  bool json = false;
  bool no_transactions = false;
};

Result<Properties> read_client_config(const std::string& path) {
  ONCELOG_TRY_ASSIGN(const std::string contents, read_text_file(path));
  Result<PropertiesFile> file = parse_properties(contents);
  if (!file.ok()) return std::move(file).error().at(path);
  for (const std::string& warning : file->warnings)
    print_error(text("warning: {}: {}", path, warning));
  for (const auto& [name, value] : file->values) {
    // librdkafka would print a lone word as an unknown name, and it may be part of a password.
    if (!value.empty() || name.contains('.') || name == "debug") continue;
    return make_error(ErrorCode::kInvalidArgument,
                      text("line {}: expected NAME=VALUE", file->lines.at(name)))
        .at(path);
  }
  return std::move(file->values);
}

Result<migrate::TargetOptions> target_options_of(const MigrateArguments& arguments) {
  migrate::TargetOptions out = arguments.target;
  if (out.id.empty() || out.offset_map.empty())
    return make_error(ErrorCode::kInvalidArgument, "--id and --offset-map must not be empty");
  if (out.id.find_first_of(" \t\n\v\f\r") == 0)  // librdkafka would remove it
    return make_error(ErrorCode::kInvalidArgument, "--id must not begin with white space");
  out.replication_factor = static_cast<int>(arguments.replication_factor.value_or(-1));
  out.connection.timeout_ms = static_cast<int>(arguments.timeout_ms);
  if (!arguments.config_file.empty()) {
    ONCELOG_TRY_ASSIGN(out.connection.properties, read_client_config(arguments.config_file));
    out.connection.properties.erase("bootstrap.servers");  // providers include it; --to decides
  }
  for (const std::string& setting : arguments.properties) {
    const auto parsed = parse_property(setting);
    if (!parsed.ok()) return make_error(ErrorCode::kInvalidArgument, "-X: expected NAME=VALUE");
    out.connection.properties[parsed->first] = parsed->second;
  }
  ONCELOG_TRY(migrate::check_client_properties(out.connection.properties));
  return out;
}

Status check_migration_output(FileSystem& files, const MigrateArguments& arguments) {
  if (arguments.no_transactions && arguments.target.transactions)
    return make_error(ErrorCode::kInvalidArgument,
                      "--transactions and --no-transactions are mutually exclusive");
  namespace fs = std::filesystem;
  const bool by_files = !arguments.to_files.empty();
  if (by_files != arguments.target.connection.brokers.empty())
    return make_error(ErrorCode::kInvalidArgument, "give either --to or --to-files");
  if (by_files && (arguments.replication_factor || !arguments.properties.empty() ||
                   !arguments.config_file.empty() || arguments.target.transactions))
    return make_error(ErrorCode::kInvalidArgument,
                      "--replication-factor, -X, --client-config and --transactions need --to");
  const std::string output =
      absolute_path(by_files ? arguments.to_files : arguments.target.offset_map);
  std::error_code error;
  const fs::path resolved = fs::weakly_canonical(output, error);
  for (const std::string& directory : arguments.directories) {
    const fs::path source = fs::canonical(directory, error);
    if (error ||
        std::mismatch(source.begin(), source.end(), resolved.begin(), resolved.end()).first !=
            source.end())
      continue;
    return make_error(ErrorCode::kInvalidArgument, text("{} must be outside the source",
                                                        by_files ? "--to-files" : "--offset-map"))
        .at(output);
  }
  const auto stat = files.stat(output);
  if (stat.ok() && (by_files || stat->type != FileType::kDirectory))
    return make_error(ErrorCode::kAlreadyExists, "the path already exists").at(output);
  const std::string directory = stat.ok() ? output : fs::path(output).parent_path().string();
  ONCELOG_TRY(files.stat(directory));
  if (::access(directory.c_str(), W_OK | X_OK) == 0) return {};
  return make_error(ErrorCode::kIo, "the directory is not writable").at(directory);
}

Json migration_json(const migrate::Source& source, const migrate::MigrationResult& result) {
  Json topics = Json::array();
  for (const migrate::SourceTopic& topic : source.topics) {
    Json config = Json::object();
    for (const auto& [name, value] : topic.config)
      config.set(name, value);
    topics.push(Json::object({{"name", topic.name},
                              {"partitions", topic.partitions},
                              {"records", topic.committed.records},
                              {"bytes", topic.committed.bytes},
                              {"config", config}}));
  }
  Json groups = Json::array();
  for (const auto& group : source.groups)
    groups.push(group.first);
  return Json::object({{"ok", true},
                       {"topics", topics},
                       {"groups", groups},
                       {"copiedRecords", result.copied_records},
                       {"copyMs", result.copy_ms},
                       {"compareMs", result.compare_ms}});
}

void print_migration(const MigrateArguments& arguments, const migrate::Source& source,
                     const migrate::MigrationResult& result, const migrate::Findings& findings) {
  std::int64_t earlier = -result.copied_records;
  for (const migrate::SourceTopic& topic : source.topics) {
    std::string config;
    for (const auto& [name, value] : topic.config)
      config += text(", {}={}", name, value);
    print_line("topic {}: {}, {}{}", topic.name, count_text(topic.partitions, "partition"),
               count_text(topic.committed.records, "committed record"), config);
    earlier += topic.committed.records;
  }
  for (const auto& [group, offsets] : source.groups)
    print_line("group {}: {}", group, count_text(std::ssize(offsets), "offset"));
  if (earlier > 0) print_line("earlier runs copied {}", count_text(earlier, "record"));
  const std::string records = count_text(result.copied_records, "record");
  if (arguments.target.dry_run) {
    print_line("dry run: would copy {}; nothing was changed", records);
  } else if (arguments.to_files.empty()) {
    print_line("copied {}; {}", records,
               findings.complete ? "the migration is complete and verified"
                                 : "the copy is verified, but may be incomplete: see the notes");
    if (findings.needs_read_committed) print_line("consumers need isolation.level=read_committed");
    if (result.compared) print_line("offset map: {}", arguments.target.offset_map);
  } else {
    print_line("prepared {} in {}", records, arguments.to_files);
    print_line(
        "Place each partition in a topic with ONE replica: an empty second replica can erase it.");
    print_line("See docs/guides/migration.md for the steps, which include setting group offsets.");
  }
}

/// Prints the notes after the first `printed`, and counts them.
void print_new_notes(const migrate::Findings& findings, std::size_t& printed) {
  for (; printed < findings.notes.size(); ++printed)
    print_error(text("note: {}", findings.notes[printed]));
}

Result<Json> run_migration(const MigrateArguments& arguments, migrate::Findings& findings,
                           std::size_t& printed_notes) {
  ONCELOG_TRY_ASSIGN(const auto io, system_io());
  ONCELOG_TRY_ASSIGN(const auto target, target_options_of(arguments));
  ONCELOG_TRY(check_migration_output(io->files(), arguments));
  if (arguments.to_files.empty()) ONCELOG_TRY(migrate::check_connection(target.connection));
  ONCELOG_TRY_ASSIGN(const auto directories, migrate::SourceDirectories::open(
                                                 io->files(), arguments.directories, findings));
  const auto source = migrate::read_source(directories, arguments.source, findings);
  print_new_notes(findings, printed_notes);
  ONCELOG_TRY(source.status());
  migrate::MigrationResult result;
  if (arguments.to_files.empty()) {
    ONCELOG_TRY_ASSIGN(result, migrate::migrate_to_cluster(*io, *source, target, findings));
  } else {
    ONCELOG_TRY(migrate::check_export_config(*source, io->clock().wall_ms(), findings));
    for (const migrate::SourceTopic& topic : source->topics)
      result.copied_records += topic.committed.records;
    if (!target.dry_run)
      ONCELOG_TRY(migrate::export_files(io->files(), *source, absolute_path(arguments.to_files),
                                        io->clock().wall_ms()));
  }
  print_new_notes(findings, printed_notes);
  if (!arguments.json) print_migration(arguments, *source, result, findings);
  Json report = migration_json(*source, result);
  report.set("complete", findings.complete);
  report.set("needsReadCommitted", findings.needs_read_committed);
  return report;
}

int run(const MigrateArguments& arguments) {
  migrate::Findings findings;
  std::size_t printed_notes = 0;
  const Result<Json> report = run_migration(arguments, findings, printed_notes);
  print_new_notes(findings, printed_notes);
  for (const std::string& refusal : findings.refusals)
    print_error(refusal);
  if (arguments.json) {
    Json out =
        report.ok() ? *report : Json::object({{"ok", false}, {"error", to_string(report.error())}});
    out.set("dryRun", arguments.target.dry_run);
    out.set("refusals", Json::array_of(findings.refusals));
    out.set("notes", Json::array_of(findings.notes));
    print_line("{}", to_text(out));
  }
  return report.ok() ? kExitFine : fail(report.error());
}

}  // namespace

void add_migrate(Cli& cli) {
  const auto arguments = std::make_shared<MigrateArguments>();
  migrate::SourceOptions& source = arguments->source;
  migrate::TargetOptions& target = arguments->target;
  cli.add("migrate",
          "Move a stopped data directory into a Kafka cluster.\n"
          "Creates the topics with the source's retention, copies committed records exactly\n"
          "once, compares them, and translates group offsets. After an interruption, run\n"
          "the same command again, but never two at once.\n"
          "The source is never modified. --to needs librdkafka.\n"
          "\n"
          "An empty value in --topic-config selects the cluster's default. Concurrent\n"
          "migrations of different topics need different values of --id, whose default is\n"
          "oncelog-migrate. Transient errors are retried until five failures without\n"
          "progress. $ONCELOG_LIBRDKAFKA can name another file than librdkafka.so.1.\n"
          "\n"
          "Each topic is sent with the codec of its compression.type, or else of its last\n"
          "compressed batch. If a record does not fit max.message.bytes, stronger\n"
          "compression is tried, unless you give -X compression.codec.\n"
          "\n"
          "With --transactions, each partition is copied in one transaction. It commits\n"
          "earlier, with a note, after half of the transaction's timeout, after an\n"
          "interruption or a retry, or with --transaction-bytes. The timeout is one hour\n"
          "or -X transaction.timeout.ms, but at most the cluster's limit. A resumed\n"
          "partition keeps the mode in which it was begun. If any uses transactions, the\n"
          "summary says so, and the JSON has needsReadCommitted.\n"
          "\n"
          "The command refuses a running or corrupt source, an undecided transaction, and a\n"
          "source that may lack records. That includes a missing partition of\n"
          "__consumer_offsets, records that are only in tiered storage, and the directories\n"
          "of a deleted topic. It also refuses a target topic with other data or another\n"
          "partition count, a group with active members, and any record or group that the\n"
          "target cannot store.\n"
          "\n"
          "--dry-run applies every refusal, and does not disturb a running migration. It\n"
          "cannot check Write on the topics, free disk space, limits on the number of\n"
          "partitions, or with an old librdkafka the members of a KIP-848 group.",
          "oncelog migrate data --to kafka1:9092 --replication-factor 3")
      .paths("DIR", arguments->directories, "data directories of one broker or cluster")
      .text("--to", target.connection.brokers, "the cluster's bootstrap servers, HOST:PORT[,...]")
      .text("--to-files", arguments->to_files,
            "instead, prepare partition files with identical offsets in this new directory")
      .texts("--topic", source.topics,
             "a topic name or glob pattern; repeatable (default: all but internal ones)")
      .texts("--skip-group", source.skipped_groups,
             "leave out the offsets of a group id, which may be '', or glob pattern; repeatable")
      .texts("--topic-config", source.topic_config, "[TOPIC:]NAME=VALUE for new topics; repeatable")
      .number("--replication-factor", arguments->replication_factor,
              "of new topics (default: the cluster's)", 1, 10'000)
      .texts("-X,--property", arguments->properties, "a librdkafka property NAME=VALUE; repeatable")
      .text("--client-config", arguments->config_file, "a file of librdkafka properties")
      .text("--offset-map", target.offset_map, "directory for the mapping from old to new offsets")
      .text("--id", target.id, "the group that stores the progress, and the transactional id")
      .number("--transaction-bytes", target.transaction_bytes,
              "commit the progress after this many bytes, even within a partition", 1)
      .flag("--transactions", target.transactions,
            "copy in transactions, which fences other runs; consumers then need read_committed")
      .flag("--no-transactions", arguments->no_transactions, "copy without transactions (default)")
      .seconds("--timeout", arguments->timeout_ms, "how long to wait for each request", 1000,
               300'000)
      .flag("--skip-undecided", source.skip_undecided,
            "leave out the records of undecided transactions")
      .flag("--partial", source.partial,
            "accept missing partitions, offset gaps, recorded losses and out-of-sync replicas")
      .flag("--allow-zero-timestamps", target.allow_zero_timestamps, "copy a timestamp of 0 as 1")
      .flag("--dry-run", target.dry_run, "run the checks and print the plan")
      .flag("--json", arguments->json, "print a JSON object")
      .action([arguments] { return run(*arguments); });
}

}  // namespace oncelog::tools
