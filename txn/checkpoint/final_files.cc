// Snapshot, epochs, sidecar and indexes, in this order.
#include "txn/checkpoint/final_files.h"

#include <span>

#include "index/derived_file.h"
#include "index/sidecar.h"
#include "index/text_files.h"
#include "storage/segment/file_names.h"
#include "txn/checkpoint/log_checkpoints.h"

namespace oncelog {

Status FinalFiles::write(FileSystem& files, const std::string& directory) const {
  constexpr bool kSyncLater = false;  // once, with the indexes
  if (snapshot) {
    ONCELOG_TRY(
        replace_file(files, directory, file_name(FileKind::kSnapshot, end), *snapshot, kSyncLater));
  }
  ONCELOG_TRY(replace_file(files, directory, std::string(kLeaderEpochFile),
                           std::as_bytes(std::span(epochs)), kSyncLater));
  ONCELOG_TRY(replace_file(files, directory, std::string(kSidecarFile), sidecar, kSyncLater));
  return write_index_files(files, directory, active_base, *indexes);
}

void FinalFiles::tell(DataDir& root, const TopicPartition& name, Offset recovery_point) const {
  root.set_recovery_point(name, recovery_point);
  root.set_log_start(name, log_start);
  root.set_high_watermark(name, high_watermark);
}

}  // namespace oncelog
