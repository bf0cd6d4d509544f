// Runs an edit on a copy-on-write view and on the disk.
#include "tools/common/partition/log_edit.h"

#include <memory>
#include <utility>

#include "oncelog/recorded_loss.h"

#include "tools/common/metadata/member_marker.h"
#include "tools/common/metadata/restore_marker.h"
#include "tools/common/partition/repair_advice.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

Status refuse_losses(FileSystem& files, const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const std::vector<RecordedLoss> losses,
                     list_recorded_losses(files, directory));
  if (losses.empty()) return {};
  return make_error(ErrorCode::kDamaged,
                    text("{}; {}", to_string(losses.front()), step_for_recorded_loss(directory)))
      .at(directory);
}

Status edit_once(const LogEdit& edit, const PartitionPlace& place, const std::shared_ptr<Io>& io,
                 OverlayFileSystem* preview, const std::function<Status(const EditedLog&)>& work) {
  const bool is_final = edit.dry_run || preview == nullptr;
  ONCELOG_TRY_ASSIGN(const auto store, open_store({place.root}, io, is_final));
  const auto log = open_for_maintenance(
      *store, io->files(), place, edit.options ? *edit.options : settings_of(*store, place.name));
  Status edited = log.status();
  if (edited.ok() && edit.refuses_losses) edited = refuse_losses(io->files(), (*log)->directory());
  if (edited.ok() && edit.refuses_losses) edited = refuse_losses(io->files(), place.root);
  if (is_final && log.ok()) warn_of_truncation(**log);
  if (is_final && edited.ok()) warn_of_losses(io->files(), **log);
  if (edited.ok()) edited = work({**log, *io, place, preview, (*log)->offsets(), *store});
  Status closed = store->close();
  return edited.ok() ? std::move(closed) : std::move(edited);
}

}  // namespace

Command& WriteFlags::declare(Command& command) {
  return command.flag("--dry-run", dry_run, "report what a real run would do, and change nothing")
      .flag("--json", json, "print a JSON object");
}

void WriteFlags::announce() const {
  if (dry_run && !json) print_line("dry run: nothing is changed; a real run would report:");
}

void WriteFlags::print_json(Json report) const {
  report.set("dryRun", dry_run);
  print_line("{}", to_text(report));
}

Status EditedLog::publish_appends() const {
  if (log.options().visibility != Visibility::kEmbedder) return {};
  if (before.high_watermark < before.log_end) return {};
  return log.set_high_watermark(log.offsets().log_end).status();
}

bool is_coordinator_topic(const std::string& topic) {
  return topic == "__consumer_offsets" || topic == "__transaction_state";
}

Status edit_log(const LogEdit& edit, const std::function<Status(const EditedLog&)>& work) {
  Result<PartitionPlace> place = existing_place(edit.directory);
  if (edit.creates_log && !place.ok() && place.error().code == ErrorCode::kNotFound) {
    place = partition_place(edit.directory);
  }
  ONCELOG_TRY(place.status());
  ONCELOG_TRY_ASSIGN(const auto io, system_io());
  ONCELOG_TRY(refuse_member_directory(io->files(), place->root, edit.cluster_alternative));
  ONCELOG_TRY(refuse_unfinished_restore(io->files(), place->root));
  if (edit.refuses_internal_topics && is_coordinator_topic(place->name.topic)) {
    return make_error(ErrorCode::kPolicyViolation,
                      "modifying this internal topic can make Kafka lose groups or transactions; "
                      "use --force to do it anyway")
        .at(edit.directory);
  }
  if (edit.dry_run || edit.previews_first) {
    ONCELOG_TRY_ASSIGN(const auto preview, preview_io());
    ONCELOG_TRY(edit_once(edit, *place, preview, &preview->files(), work));
  }
  if (edit.dry_run) return {};
  return edit_once(edit, *place, io, nullptr, work);
}

void warn_of_lagging_high_watermark(const LogOffsets& offsets, const char* effect) {
  if (offsets.high_watermark >= offsets.log_end) return;
  print_error(text("the checkpointed high watermark {} is below the log end offset {}, so {}",
                   offsets.high_watermark, offsets.log_end, effect));
}

}  // namespace oncelog::tools
