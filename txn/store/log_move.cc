// The steps of a move.
#include "txn/store/log_move.h"

#include <bit>
#include <span>

#include "recovery/journal/journal_target.h"
#include "storage/base/assert.h"
#include "storage/base/xxh3.h"
#include "storage/segment/file_names.h"
#include "txn/datadir/partition_directory.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {
namespace {

/// Depends only on the log, so that a repeated move replaces the copy that a crash left.
std::string move_staging_path(const DataDir& data_dir, const TopicPartition& name) {
  const std::string seed = "move " + to_string(name);
  const Uuid id{std::bit_cast<decltype(Uuid::bytes)>(xxh3_128(std::as_bytes(std::span(seed))))};
  return data_dir.path() + '/' + marked_directory_name(name, DirectoryState::kDeleting, hex_of(id));
}

Result<bool> path_exists(FileSystem& files, const std::string& path) {
  const Result<FileStat> found = files.stat(path);
  if (!found.ok() && found.error().code != ErrorCode::kNotFound) return found.error();
  return found.ok();
}

}  // namespace

LogMove::LogMove(Io& io, Catalog& catalog, LogCore& log, DataDir& from, const LogPlacement& to)
    : files_(io.files()),
      catalog_(catalog),
      log_(log),
      from_(from),
      placement_(to),
      to_(*to.data_dir),
      staging_(move_staging_path(to_, log.name())),
      target_(partition_path(to_, log.name())) {
  ONCELOG_ASSERT(&from_ != &to_);
  ONCELOG_ASSERT(catalog_.find(log.name()).obsolete_in(catalog_.id_of(to_)) == nullptr);
}

Status LogMove::run(const IsWanted& is_wanted) {
  ONCELOG_TRY(to_.format().store_if_room());
  ONCELOG_TRY(create_staging_directory());
  MoveCopy copy(files_, log_, staging_);
  Status moved = copy.copy_ahead(is_wanted);
  if (moved.ok()) moved = announce();
  if (moved.ok()) {
    LogDestination destination;
    destination.placement = placement_;
    destination.directory = target_;
    destination.place = [this, &copy](const FinalFiles& last, const SegmentList& list) {
      return place(copy, last, list);
    };
    destination.confirm = [&catalog = catalog_, name = log_.name()] {
      return catalog.confirm(name);
    };
    moved =
        wait_for_status(log_.route(), [&](const Done& done) { log_.move_to(destination, done); });
  }
  if (!is_committed_) static_cast<void>(remove_partition_directory(files_, staging_));
  return moved;
}

Status LogMove::create_staging_directory() {
  ONCELOG_TRY_ASSIGN(const bool is_left_over, path_exists(files_, staging_));
  if (is_left_over) {
    // A killed move may have renamed it, and a power loss must not undo that after files are gone.
    ONCELOG_TRY(files_.sync_directory(to_.path()));
    ONCELOG_TRY(remove_partition_directory(files_, staging_));
  }
  return files_.make_directory(staging_);
}

Status LogMove::announce() {
  ONCELOG_TRY_ASSIGN(const bool is_taken, path_exists(files_, target_));
  if (is_taken) {
    return make_error(ErrorCode::kAlreadyExists,
                      "cannot move the log: the path exists, but was not a partition directory "
                      "when the store was opened")
        .at(target_);
  }
  ONCELOG_TRY_ASSIGN(const std::optional<Uuid> id, read_topic_id(files_, log_.directory()));
  topic_id_ = id.value_or(Uuid{});
  CatalogEntry entry = catalog_.find(log_.name());
  entry.set_current({catalog_.id_of(from_), topic_id_});
  entry.add_obsolete({catalog_.id_of(to_), topic_id_});
  return catalog_.commit({{log_.name(), entry}}, &to_);
}

/// The log does not change while this runs.
Status LogMove::place(MoveCopy& copy, const FinalFiles& last, const SegmentList& list) {
  ONCELOG_ASSERT(!is_committed_);
  const TopicPartition& name = log_.name();
  ONCELOG_TRY(copy.complete(last, list));
  last.record_offsets(to_, name, last.end);
  to_.set_cleaned_to(name, from_.cleaned_to(name).value_or(kNoOffset));
  ONCELOG_TRY(to_.write());
  ONCELOG_TRY(files_.rename(staging_, target_));
  ONCELOG_TRY(files_.sync_directory(to_.path()));

  CatalogEntry entry = catalog_.find(name);
  entry.set_current({catalog_.id_of(to_), topic_id_});
  entry.add_obsolete({catalog_.id_of(from_), topic_id_});
  ONCELOG_TRY(catalog_.commit_only_in({{name, entry}}, from_));
  is_committed_ = true;
  return {};
}

}  // namespace oncelog
