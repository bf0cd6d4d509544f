// Downloads and read-ahead. The batches of a block are read in block_reader.cc.
#include "txn/log/remote/remote_reader.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <string>
#include <vector>

#include "txn/log/read/fetch_page_builder.h"
#include "txn/log/remote/block_reader.h"
#include "txn/log/remote/manifest.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {
namespace {

constexpr std::size_t kBlocksPerDownload = 8;

}  // namespace

Result<const RemoteSegment*> RemoteReader::segment_of(Offset offset) const {
  if (const RemoteSegment* segment = find_remote_segment(*manifest_, offset)) return segment;
  sync_->invalidate();
  return make_error(ErrorCode::kRemoteUnavailable,
                    "this replica has not yet read a manifest that lists the offset")
      .at(to_string(manifest_->log.name))
      .with_offset(offset);
}

Error RemoteReader::explain(const Bucket& bucket, Error error) const {
  const Result<bool> is_deleted = bucket.is_deleted_since(*manifest_, error);
  if (!is_deleted.ok()) return is_deleted.error();
  if (*is_deleted) {
    sync_->invalidate();
    return make_error(ErrorCode::kRemoteUnavailable,
                      "the segment was deleted after this replica read the manifest; retry")
        .at(std::move(error.path));
  }
  if (error.code == ErrorCode::kBusy) return services_.check_usable().error();  // it was stopped
  services_.report_download_failure(manifest_->log.name, error);
  return error;
}

/// The copy of this object keeps the manifest, and so the segment that `read` uses, alive.
void RemoteReader::download(std::function<Status(const Bucket&)> read,
                            const std::function<void(const Error&)>& fail) const {
  const auto task = [self = *this, read = std::move(read), fail] {
    const Bucket bucket = self.services_.bucket(self.manifest_->log, self.services_.stop_token());
    if (Status status = read(bucket); !status.ok())
      fail(self.explain(bucket, std::move(status).error()));
  };
  if (const Status started = services_.run(RemoteServices::Pool::kDownloads, task); !started.ok())
    fail(started.error());
}

void RemoteReader::request_table(const RemoteSegment& segment, Waiter waiter) const {
  RemoteCache& cache = services_.cache();
  const RemoteCache::Key key{segment.name, RemoteCache::kTable};
  if (!cache.wait(key, 0, std::move(waiter))) return;
  const auto read = [&cache, &segment, key](const Bucket& bucket) -> Status {
    ONCELOG_TRY_ASSIGN(BlockTable table, bucket.read_table(segment));
    cache.finish(key, ItemPtr(new RemoteCache::Item{std::move(table), {}}));
    return {};
  };
  download(read, [&cache, key](const Error& error) { cache.finish(key, error); });
}

void RemoteReader::request_block(const RemoteSegment& segment, const ItemPtr& table,
                                 std::size_t index, std::size_t count_max, Waiter waiter) const {
  const std::int64_t bytes = table->table.blocks[index].bytes;
  if (!services_.cache().wait({segment.name, index}, bytes, std::move(waiter))) return;
  services_.counters().add(&RemoteCounts::cache_misses);
  download_blocks(segment, table, index, count_max);
}

/// Reads the block `first`, which the cache expects, and later ones for which it has room.
void RemoteReader::download_blocks(const RemoteSegment& segment, const ItemPtr& table,
                                   std::size_t first, std::size_t count_max) const {
  RemoteCache& cache = services_.cache();
  const std::vector<RemoteBlock>& blocks = table->table.blocks;
  std::size_t end = first + 1;
  while (end < std::min(blocks.size(), first + count_max) &&
         blocks[end].first_offset < local_start_ &&
         cache.expect({segment.name, end}, blocks[end].bytes))
    ++end;
  const auto next = std::make_shared<std::size_t>(first);
  const auto on_block = [&cache, &segment, next](std::size_t index, std::vector<std::byte> bytes) {
    *next = index + 1;
    cache.finish({segment.name, index}, cache.make_block(std::move(bytes)));
  };
  const auto read = [&cache, &segment, table, first, end, on_block](const Bucket& bucket) {
    return bucket.read_blocks(segment, table->table, first, end, cache.pool(), on_block);
  };
  download(read, [self = *this, &segment, table, next, end](const Error& error) {
    // A wrong block says nothing about the later ones, so their readers try again.
    Error later = error;
    if (error.code == ErrorCode::kRemoteCorrupt && error.offset >= 0)
      later.code = ErrorCode::kRemoteUnavailable;
    for (std::size_t index = *next; index < end; ++index)
      self.services_.cache().finish({segment.name, index}, index == *next ? error : later);
  });
}

void RemoteReader::load(Offset offset, const std::function<void(Status)>& done) const {
  const Result<const RemoteSegment*> found = segment_of(offset);
  if (!found.ok()) return done(found.error());
  const RemoteSegment& segment = **found;
  request_table(segment, [self = *this, &segment, offset, done](const Result<ItemPtr>& table) {
    if (!table.ok()) return done(table.error());
    self.request_block(segment, *table, (*table)->table.find(offset), kBlocksPerDownload,
                       [done](const Result<ItemPtr>& block) { done(block.status()); });
  });
}

Status RemoteReader::load(Offset offset) const {
  DiskAccess access;
  ONCELOG_TRY_ASSIGN(const RemoteSegment* const segment, segment_of(offset));
  ONCELOG_TRY_ASSIGN(const ItemPtr table, get_table(*segment, access));
  return get_block(*segment, table, table->table.find(offset), kBlocksPerDownload, access).status();
}

/// Returns a cached item, or else calls `request` and waits for it.
Result<RemoteReader::ItemPtr> RemoteReader::get(const RemoteCache::Key& key, DiskAccess& access,
                                                const std::function<void(Waiter)>& request) const {
  if (ItemPtr item = services_.cache().read(key)) {
    if (key.second != RemoteCache::kTable) services_.counters().add(&RemoteCounts::cache_hits);
    return item;
  }
  if (!access.may_wait() || !access.may_download) return access.miss();
  ONCELOG_TRY(check_not_in_callback());
  const auto arrival = std::make_shared<std::promise<Result<ItemPtr>>>();
  std::future<Result<ItemPtr>> item = arrival->get_future();
  request([arrival](const Result<ItemPtr>& result) { arrival->set_value(result); });
  while (!services_.io().has_threads() &&
         item.wait_for(std::chrono::seconds(0)) != std::future_status::ready) {
    if (!services_.run_simulated_download())
      return make_error(ErrorCode::kBusy, "the block is being downloaded; retry");
  }
  return item.get();
}

Result<RemoteReader::ItemPtr> RemoteReader::get_table(const RemoteSegment& segment,
                                                      DiskAccess& access) const {
  const RemoteCache::Key key{segment.name, RemoteCache::kTable};
  Result<ItemPtr> table =
      get(key, access, [&](Waiter waiter) { request_table(segment, std::move(waiter)); });
  if (table.ok()) services_.cache().release(key);
  return table;
}

Result<RemoteReader::ItemPtr> RemoteReader::get_block(const RemoteSegment& segment,
                                                      const ItemPtr& table, std::size_t index,
                                                      std::size_t count_max,
                                                      DiskAccess& access) const {
  return get({segment.name, index}, access, [&](Waiter waiter) {
    request_block(segment, table, index, count_max, std::move(waiter));
  });
}

/// Starts a download at the first of the next blocks that the cache lacks. Returns true if the
/// segment ends before there is one.
bool RemoteReader::request_ahead(const RemoteSegment& segment, const ItemPtr& table,
                                 std::size_t first) const {
  const std::vector<RemoteBlock>& blocks = table->table.blocks;
  for (std::size_t index = first; index < first + kBlocksPerDownload; ++index) {
    if (index == blocks.size()) return true;
    const RemoteCache::Key key{segment.name, index};
    if (services_.cache().has(key)) continue;
    if (blocks[index].first_offset < local_start_ &&
        services_.cache().expect(key, blocks[index].bytes))
      download_blocks(segment, table, index, kBlocksPerDownload);
    break;
  }
  return false;
}

/// A reader counts as sequential if the cache has what precedes its block.
void RemoteReader::read_ahead(const RemoteSegment& segment, const ItemPtr& table,
                              std::size_t index) const {
  RemoteCache& cache = services_.cache();
  const RemoteSegment* const before = find_remote_segment(*manifest_, segment.base_offset - 1);
  const bool is_sequential =
      index > 0 ? cache.has({segment.name, index - 1})
                : before != nullptr && cache.has({before->name, RemoteCache::kTable});
  if (!is_sequential || !request_ahead(segment, table, index + 1)) return;
  const RemoteSegment* const next = find_remote_segment(*manifest_, segment.end_offset);
  if (next == nullptr || next->base_offset >= local_start_ || cache.has({next->name, 0})) return;
  request_table(*next, [self = *this, next](const Result<ItemPtr>& next_table) {
    if (next_table.ok()) self.request_ahead(*next, *next_table, 0);
  });
}

Result<FetchPage> RemoteReader::fetch(FetchRequest request, FetchBuffer& buffer, DiskAccess& access,
                                      Offset limit) const {
  request.file_ranges_only = false;
  request.convert_legacy = true;  // there are no file ranges to fetch instead
  FetchPageBuilder builder(buffer, request, access);
  BlockRead read{request.offset};
  const Offset end_offset = end_offset_of(request);
  if (request.offset < std::min(limit, end_offset)) {
    ONCELOG_TRY_ASSIGN(const RemoteSegment* const segment, segment_of(request.offset));
    ONCELOG_TRY_ASSIGN(const ItemPtr table, get_table(*segment, access));
    const std::vector<RemoteBlock>& blocks = table->table.blocks;
    const std::size_t index = table->table.find(request.offset);
    const std::size_t count_max =
        std::min(kBlocksPerDownload, table->table.find(end_offset - 1) + 1 - index);
    ONCELOG_TRY_ASSIGN(const ItemPtr block, get_block(*segment, table, index, count_max, access));
    const Offset block_end =
        index + 1 < blocks.size() ? blocks[index + 1].first_offset : kUnlimited;
    const BlockBounds bounds{limit, std::min(block_end, segment->end_offset), local_start_};
    ONCELOG_TRY_ASSIGN(read, add_block(block->block, table->table, request, bounds, builder));
    if (read.next_offset >= std::min(bounds.end, local_start_))
      services_.cache().release({segment->name, index});
    if (read.next_offset > request.offset && bounds.end < end_offset)
      read_ahead(*segment, table, index);
  }
  FetchPage page = builder.finish();
  page.next_offset = read.next_offset;
  page.bytes_needed = read.bytes_needed;
  return page;
}

Result<TimestampOffset> RemoteReader::find(TimestampMs timestamp,
                                           const DecompressLimits& limits) const {
  if (manifest_->end < local_start_) ONCELOG_TRY(segment_of(manifest_->end).status());
  DiskAccess access;
  for (const RemoteSegment& segment : manifest_->segments) {
    if (segment.base_offset >= local_start_) break;
    if (segment.largest_timestamp < timestamp) continue;
    ONCELOG_TRY_ASSIGN(const ItemPtr table, get_table(segment, access));
    const std::vector<RemoteBlock>& blocks = table->table.blocks;
    for (std::size_t i = table->table.find(manifest_->start); i < blocks.size(); ++i) {
      if (blocks[i].largest_timestamp < timestamp) continue;
      ONCELOG_TRY_ASSIGN(const ItemPtr block, get_block(segment, table, i, 1, access));
      services_.cache().release({segment.name, i});
      ONCELOG_TRY_ASSIGN(const TimestampOffset found,
                         find_in_block(block->block, timestamp, manifest_->start, limits));
      if (found.offset >= segment.end_offset) break;  // the copy was truncated
      if (found.offset != kNoOffset) return found;
    }
  }
  return TimestampOffset{};
}

TimestampMs RemoteReader::largest_timestamp() const {
  TimestampMs largest = kNoTimestamp;
  for (const RemoteSegment& segment : manifest_->segments) {
    if (segment.base_offset < local_start_) largest = std::max(largest, segment.largest_timestamp);
  }
  return largest;
}

}  // namespace oncelog
