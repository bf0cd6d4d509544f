// The common course of commands that modify one log: preview, lock, open, edit, close.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "oncelog/log.h"
#include "oncelog/result.h"

#include "tools/common/cli.h"
#include "tools/common/json.h"
#include "tools/common/overlay_file_system.h"
#include "tools/common/partition/partition_writer.h"

namespace oncelog::tools {

/// The flags of every command that writes.
struct WriteFlags {
  bool dry_run = false;
  bool json = false;

  Command& declare(Command& command);
  /// In a dry run, prints the line that precedes the text report.
  void announce() const;
  /// Adds "dryRun" to the report and prints it.
  void print_json(Json report) const;
};

struct LogEdit {
  std::string directory;
  std::optional<LogOptions> options = {};  ///< empty: the stored settings
  bool dry_run = false;
  /// Preview before a real run too, so that an edit which is refused changes no byte.
  bool previews_first = true;
  bool creates_log = false;
  /// Refuse __consumer_offsets and __transaction_state, with a hint at --force.
  bool refuses_internal_topics = false;
  /// What to do instead in a cluster, whose directories are refused, even with --force.
  const char* cluster_alternative = "start the broker and use Kafka's tools";
  bool refuses_losses = false;  ///< its records would reuse the offsets of lost ones
};

struct EditedLog {
  Log& log;
  Io& io;
  const PartitionPlace& place;
  OverlayFileSystem* preview = nullptr;  ///< null in the real run
  LogOffsets before;
  const Store& store;

  /// Call after appending. Advances the high watermark, unless it was below the log end before:
  /// only the broker knows whether those records were replicated.
  Status publish_appends() const;
  /// Frees the space of .deleted files now. Closing a log removes only small ones.
  Status remove_deleted_files() const { return log.apply_retention().status(); }
};

bool is_coordinator_topic(const std::string& topic);

/// Calls `work` once for a preview and once for a real run. Closes cleanly even if it fails.
Status edit_log(const LogEdit& edit, const std::function<Status(const EditedLog&)>& work);

/// Warns on stderr if the high watermark is below the log end. `effect` completes the sentence.
void warn_of_lagging_high_watermark(const LogOffsets& offsets, const char* effect);

}  // namespace oncelog::tools
