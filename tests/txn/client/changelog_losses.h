// An operator's actions that take state from a table, for the job model. Each leaves a known state
// once its loss is accepted.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "oncelog/oncelog.h"
#include "oncelog/recorded_loss.h"
#include "oncelog/repair.h"
#include "oncelog/table.h"

#include "tests/txn/client/job_model.h"

namespace oncelog::testing::job_model {

class ChangelogLoss {
 public:
  enum class Kind : std::uint8_t {
    kDeleteFirstRecords,
    kDeleteAllRecords,
    kTruncate,
    kRemoveFirstSegment,
    kRepair,
    kRemoveDirectory,
  };
  static constexpr std::size_t kKinds = 6;

  /// `id` is the transactional id and the topic of the table.
  ChangelogLoss(Kind kind, const std::string& data_dir, std::string id)
      : kind_(kind), id_(std::move(id)), directory_(data_dir + '/' + id_ + "-0") {}

  bool keeps_entries() const {
    return kind_ != Kind::kDeleteAllRecords && kind_ != Kind::kRemoveDirectory;
  }

  /// Writes all entries again in each of two segments, so that either can be lost.
  Status begin(const Backend& backend, const Counts& entries) {
    ONCELOG_TRY_ASSIGN(const auto producer, Producer::open(backend, {.transactional_id = id_}));
    ONCELOG_TRY_ASSIGN(const auto table, oncelog::Table::open(*producer, id_));
    ONCELOG_TRY_ASSIGN(const auto log, backend.store->find_log({id_, 0}));
    for (int copy = 0; copy < 2; ++copy) {
      ONCELOG_TRY_ASSIGN(second_, log->roll());
      ONCELOG_TRY(producer->begin());
      ONCELOG_TRY(table->erase("no such key"));
      for (const auto& [key, value] : entries)
        ONCELOG_TRY(table->put(key, value));
      ONCELOG_TRY(producer->commit());
      ONCELOG_TRY(log->flush());
    }
    if (kind_ == Kind::kDeleteFirstRecords) return log->delete_records(second_).status();
    if (kind_ == Kind::kDeleteAllRecords)
      return log->delete_records(log->offsets().log_end).status();
    return kind_ == Kind::kTruncate ? log->truncate(second_) : Status();
  }
  /// Whether `finish` changes files, for which the store must have been closed cleanly.
  bool is_offline() const { return kind_ >= Kind::kRemoveFirstSegment; }
  Status finish(FileSystem& files, const std::string& unused_path) const {
    if (kind_ == Kind::kRemoveDirectory) return files.rename(directory_, unused_path);
    const std::string digits = std::to_string(second_);
    const std::string stem = std::string(20 - digits.size(), '0') + digits;
    if (kind_ == Kind::kRepair) {
      ONCELOG_TRY_ASSIGN(const auto file,
                         files.open(directory_ + '/' + stem + ".log", OpenMode::kReadWrite));
      ONCELOG_TRY(file->write_at(30, std::vector<std::byte>(8, std::byte{0x55})));
      return repair_partitions(files, directory_, {.truncate = true}).status();
    }
    ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(directory_));
    for (const DirEntry& entry : entries) {
      if (kind_ == Kind::kRemoveFirstSegment && entry.name < stem)
        ONCELOG_TRY(files.unlink(directory_ + '/' + entry.name));
    }
    return {};
  }

  /// Whether a start is refused because of the loss.
  Result<bool> is_refused(const Backend& backend) const {
    ONCELOG_TRY_ASSIGN(const auto producer, Producer::open(backend, {.transactional_id = id_}));
    const auto table = oncelog::Table::open(*producer, id_);
    if (!table.ok() && table.error().code != ErrorCode::kDamaged) return table.error();
    return !table.ok();
  }
  Status accept(FileSystem& files) const {
    return accept_recorded_losses(files, directory_).status();
  }

 private:
  const Kind kind_;
  const std::string id_;
  const std::string directory_;
  Offset second_ = 0;  // the base offset of the second copy
};

}  // namespace oncelog::testing::job_model
