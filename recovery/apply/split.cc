// Splits a segment file.
#include "recovery/apply/split.h"

#include "storage/segment/copy_bytes.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

std::string piece_path(const std::string& directory, const SplitPiece& piece, FileStage stage) {
  return directory + '/' + file_name(FileKind::kLog, piece.base_offset, stage);
}

Status write_pieces(FileSystem& files, const std::string& directory, const SplitPlan& split) {
  const std::vector<SplitPiece>& pieces = split.pieces;
  ONCELOG_TRY_ASSIGN(
      const auto source,
      files.open(piece_path(directory, pieces.front(), FileStage::kLive), OpenMode::kRead));
  ONCELOG_TRY_ASSIGN(const FileStat stat, source->stat());
  for (std::size_t i = 0; i < pieces.size(); ++i) {
    const std::string path = piece_path(directory, pieces[i], FileStage::kCleaned);
    ONCELOG_TRY_ASSIGN(const auto target, files.open(path, OpenMode::kCreateExclusive));
    const std::int64_t end = i + 1 < pieces.size() ? pieces[i + 1].position : split.size;
    ONCELOG_TRY(copy_bytes(*source, pieces[i].position, end, *target));
    ONCELOG_TRY(target->set_modified_ms(stat.modified_ms));  // retention may depend on it
    ONCELOG_TRY(target->sync());
  }
  return files.sync_directory(directory);
}

}  // namespace

Status split_segment(FileSystem& files, const std::string& directory, const SplitPlan& split) {
  if (Status written = write_pieces(files, directory, split); !written.ok()) {
    for (const SplitPiece& piece : split.pieces)  // best effort: the disk may be full
      static_cast<void>(files.unlink(piece_path(directory, piece, FileStage::kCleaned)));
    return written;
  }
  for (const FileKind kind : {FileKind::kOffsetIndex, FileKind::kTimeIndex, FileKind::kTxnIndex}) {
    ONCELOG_TRY(remove_if_exists(
        files, directory + '/' + file_name(kind, split.pieces.front().base_offset)));
  }
  const auto advance = [&](const SplitPiece& piece, FileStage from, FileStage to) -> Status {
    ONCELOG_TRY(files.rename(piece_path(directory, piece, from), piece_path(directory, piece, to)));
    return files.sync_directory(directory);
  };
  // Highest first: a remaining .cleaned file invalidates every .swap file above it.
  for (std::size_t i = split.pieces.size(); i-- > 0;)
    ONCELOG_TRY(advance(split.pieces[i], FileStage::kCleaned, FileStage::kSwap));
  for (const SplitPiece& piece : split.pieces)
    ONCELOG_TRY(advance(piece, FileStage::kSwap, FileStage::kLive));
  return {};
}

}  // namespace oncelog
