// The saves that precede a deletion.
#include "txn/log/maintenance/producer_keeper.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "index/producer_snapshot.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

Status unless_disk_full(const Status& saved) {
  return saved.ok() || saved.error().code == ErrorCode::kDiskFull ? Status() : saved;
}

}  // namespace

Offset ProducerKeeper::first_kept(Offset start) const {
  const std::size_t first = log_.segments.list()->floor(start);
  return log_.segments.all()[first < log_.segments.all().size() ? first : 0]->base_offset();
}

bool ProducerKeeper::loses_sidecar(Offset start) const {
  const StoredSidecar& stored = derived_files_.stored_sidecar();
  const Offset first = first_kept(start);
  return first > log_.segments.all().front()->base_offset() && stored.base_offset < first &&
         !writer_.producers().producers().empty();
}

/// If the first remaining segment has a snapshot, a crash after a failed save loses only the append
/// times and the hashes of `duplicate_search`. That is no reason to keep expired segments.
Task<Status> ProducerKeeper::before_deleting_segments(Offset start) {
  if (!loses_sidecar(start)) co_return Status();
  const Status resumed = co_await log_.gate.until_resumed();
  if (!resumed.ok() || !log_.lifecycle.is_open() || log_.lifecycle.read_only()) co_return Status();
  const auto has_snapshot = [&] {
    return std::ranges::binary_search(derived_files_.snapshots(), first_kept(start));
  };
  if (log_.env.data_dir->reserve().is_full() && has_snapshot()) co_return Status();
  const Status saved =
      co_await completion([&](const Done& done) { checkpoints_.save_sidecar(done); });
  co_return has_snapshot() || !log_.lifecycle.is_open() ? Status() : unless_disk_full(saved);
}

bool ProducerKeeper::is_above_batches(Offset start) const {
  const Offset end = writer_.ends().durable_end();
  const Offset batches_end = derived_files_.base_for(end);
  return batches_end < std::min(start, end) && start > log_.segments.local_start().offset &&
         !writer_.producers().producers().empty();
}

/// The snapshot is not listed among the log's own, because a roll at the end of the batches must
/// still write one there.
Task<Status> ProducerKeeper::before_starting_above_batches(Offset start) {
  while (is_writing_)
    co_await completion<Signal>([&](const auto& then) { waiting_.emplace_back(then); });
  if (!log_.lifecycle.is_open() || !is_above_batches(start)) co_return Status();
  if (derived_files_.base_for(writer_.ends().accepted_end()) >= start) {
    const Status flushed =
        co_await completion([&](const Done& done) { writer_.flush_as_step(done); });
    co_return unless_disk_full(flushed);
  }
  const ProducerCopy producers(writer_.producers().producers());
  is_writing_ = true;
  const Status saved = co_await log_.tasks.on_executor([&] {
    return replace_file(*log_.env.files, log_.metadata.directory(),
                        file_name(FileKind::kSnapshot, start), encode_producer_snapshot(producers));
  });
  is_writing_ = false;
  for (const std::function<void()>& then : std::exchange(waiting_, {}))
    then();
  co_return unless_disk_full(saved);
}

}  // namespace oncelog
