// `oncelog remote`: the commands that work on the bucket of tiered storage.
#include <memory>

#include "tools/cli/remote/adoption.h"
#include "tools/cli/remote/deletion.h"
#include "tools/cli/remote/inspection.h"
#include "tools/cli/remote/restore.h"
#include "tools/cli/remote/unbar.h"
#include "tools/common/commands.h"

namespace oncelog::tools {
namespace {

/// Adds the options that name the bucket, and the action.
template <class Arguments>
void finish_remote_command(Command& command, const std::shared_ptr<Arguments>& arguments,
                           Result<int> (*action)(const Arguments&)) {
  ObjectStoreSettings& bucket = arguments->bucket;
  command
      .text("--url", bucket.url,
            "remote.storage.url, as s3://BUCKET/PREFIX or file:///DIRECTORY (required)")
      .text("--endpoint", bucket.endpoint,
            "remote.storage.endpoint (default: as for Amazon's command line)")
      .text("--region", bucket.region, "remote.storage.region")
      .text("--credentials", bucket.credentials,
            "remote.storage.credentials: default, or instance-role on EC2")
      .action([arguments, action] {
        const Result<int> code = action(*arguments);
        return code.ok() ? *code : fail(code.error());
      });
}

void add_remote_list(Command& parent) {
  const auto arguments = std::make_shared<remote::InspectionArguments>();
  Command command =
      parent.add("list",
                 "List the logs in a bucket.\n"
                 "Prints each partition with its topic id, offsets, size and last\n"
                 "upload. Exits with 1 if a manifest is missing or invalid. Read-only,\n"
                 "so on S3 it needs only s3:ListBucket and s3:GetObject.",
                 "oncelog remote list --url s3://history/prod --topic orders");
  command.texts("--topic", arguments->topics, "only this topic; repeatable")
      .flag("--keys", arguments->keys, "print the key of each segment's .log object")
      .flag("--json", arguments->json, "print a JSON object");
  finish_remote_command(command, arguments, remote::list_logs);
}

void add_remote_verify(Command& parent) {
  const auto arguments = std::make_shared<remote::InspectionArguments>();
  Command command =
      parent.add("verify",
                 "Check a bucket for missing or corrupt objects.\n"
                 "Downloads every object that a manifest lists, and checks its hashes. Errors are\n"
                 "printed to stderr, with exit code 1. Read-only, so brokers may be running,\n"
                 "and on S3 it needs only s3:ListBucket and s3:GetObject.",
                 "oncelog remote verify --url s3://history/prod");
  command.texts("--topic", arguments->topics, "only this topic; repeatable")
      .flag("--json", arguments->json, "print a JSON object");
  finish_remote_command(command, arguments, remote::verify_logs);
}

void add_remote_restore(Command& parent) {
  const auto arguments = std::make_shared<remote::RestoreArguments>();
  Command command = parent.add(
      "restore",
      "Rebuild a lost single node from its bucket.\n"
      "Creates every tiered topic with its id and settings; the records stay in the\n"
      "bucket. Anything that was not uploaded is lost, as are group offsets and ACLs.\n"
      "If a .snapshot object is corrupt, the producers are rebuilt from the batches.\n"
      "The old node must be stopped for good, because this takes over its bucket.\n"
      "It first watches the heartbeat for up to 32 s, and refuses if a broker renews it.\n"
      "After an interruption, run the command again.",
      "oncelog remote restore /var/lib/oncelog/data --url s3://history/prod");
  remote::RestoreChoices& choices = arguments->choices;
  command.path("DIR", arguments->data_dir, "new or empty data directory")
      .texts("--topic-id", choices.topic_ids,
             "the id to restore if a topic name has several; repeatable")
      .texts("--partitions", arguments->partition_counts,
             "TOPIC=COUNT; partitions that the bucket lacks start empty; repeatable")
      .texts("--topic", arguments->topics, "only this topic; repeatable")
      .texts("--skip-topic", choices.skipped_topics, "do not restore this topic; repeatable")
      .flag("--force", arguments->force, "take the topics over even if a broker uses the bucket")
      .flag("--keep-retention", choices.keeps_retention,
            "keep retention.ms and retention.bytes, which may delete history at the next start");
  finish_remote_command(arguments->declare(command), arguments, remote::restore_node);
}

void add_remote_delete(Command& parent) {
  const auto arguments = std::make_shared<remote::DeletionArguments>();
  Command command = parent.add(
      "delete",
      "Permanently delete the objects of an abandoned topic.\n"
      "Only for a topic id that no broker or program has any more: a broker deletes the\n"
      "objects of its own topics. Without --yes, it prints the logs and exits with 2.\n"
      "After an interruption, run the command again.",
      "oncelog remote delete --url s3://history/prod --topic orders --topic-id ID");
  command.text("--topic", arguments->topic, "topic name (required)")
      .text("--topic-id", arguments->topic_id, "its id, from `oncelog remote list` (required)")
      .flag("--yes", arguments->is_confirmed, "confirm the deletion")
      .flag("--force", arguments->force, "allow a topic with an upload in the last 24 hours");
  finish_remote_command(arguments->declare(command), arguments, remote::delete_topic);
}

void add_remote_unbar(Command& parent) {
  const auto arguments = std::make_shared<remote::UnbarArguments>();
  Command command =
      parent.add("unbar",
                 "Let a fenced node change its bucket again.\n"
                 "A node is fenced, and logs remote_barred, once it finds another running node in\n"
                 "its bucket. Stop it, and either give it its own copy of the bucket or stop the\n"
                 "other node for good.\n"
                 "After its next start it applies its pending deletions and its retention.\n"
                 "Without --yes, this prints the deleted partitions and exits with 2.",
                 "oncelog remote unbar /var/lib/oncelog/data --yes");
  command.paths("DIR", arguments->data_dirs, "all data directories of the node")
      .flag("--yes", arguments->is_confirmed, "confirm that no other node needs the bucket");
  arguments->declare(command).action([arguments] {
    const Result<int> code = remote::unbar_node(*arguments);
    return code.ok() ? *code : fail(code.error());
  });
}

void add_remote_adopt(Command& parent) {
  const auto arguments = std::make_shared<remote::AdoptionArguments>();
  Command command = parent.add(
      "adopt",
      "Serve the bucket's history where replicas contradict it.\n"
      "Stop all brokers of the partition, and run this on each replica. At their next\n"
      "start, they set their own records aside in a -stray directory, and continue at\n"
      "the bucket's end. It changes nothing if the manifest is missing, invalid or older\n"
      "than the replica's copy, if no replica contradicts it, or if a restore has fenced\n"
      "the node.\n"
      "Without --yes, it prints the offsets and exits with 2.\n"
      "After an interruption, run the command again.",
      "oncelog remote adopt /var/lib/oncelog/data/orders-0 --url s3://history/prod --yes");
  command.paths("DIR", arguments->directories, "partition directories of stopped brokers")
      .flag("--yes", arguments->is_confirmed, "confirm that their records are no longer served");
  finish_remote_command(arguments->declare(command), arguments, remote::adopt_history);
}

}  // namespace

void add_remote(Cli& cli) {
  Command command = cli.add("remote",
                            "List, verify, restore or delete the logs in a bucket.\n"
                            "These commands of tiered storage need no broker. They find S3\n"
                            "credentials as `serve` does.",
                            "oncelog remote list --url file:///mnt/history");
  add_remote_list(command);
  add_remote_verify(command);
  add_remote_restore(command);
  add_remote_delete(command);
  add_remote_unbar(command);
  add_remote_adopt(command);
}

}  // namespace oncelog::tools
