// Counts requests, checks their results and translates their errors.
#include "txn/log/remote/bucket.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "storage/base/crc32c.h"
#include "storage/base/unknown_version.h"
#include "storage/base/xxh3.h"
#include "txn/log/remote/manifest.h"

namespace oncelog {
namespace {

/// Repeats a read once if its object is wrong or missing.
template <class Read>
auto read_twice(const Read& read) {
  if (auto first = read(); first.ok() || first.error().code != ErrorCode::kRemoteCorrupt)
    return first;
  return read();
}

}  // namespace

ObjectSource ObjectSource::of(std::span<const std::byte> bytes) {
  return {std::ssize(bytes), oncelog::crc32c(bytes),
          [bytes](std::size_t index) -> Result<std::span<const std::byte>> {
            return bytes.first(index == 0 ? bytes.size() : 0);
          }};
}

Error ownership_wait_error() {
  return make_error(ErrorCode::kBusy,
                    "changes wait until the heartbeat shows that no other node uses the bucket")
      .with_cause(Error::Cause::kOwnershipWait);
}

Error request_failure(const ObjectStore& store, const std::string& key, const Error& cause,
                      const std::stop_token& stop) {
  const std::string url = store.location() + '/' + key;
  if (stop.stop_requested())
    return make_error(ErrorCode::kBusy, "the request to the bucket was stopped").at(url);
  if (cause.code == ErrorCode::kBusy && cause.cause == Error::Cause::kOwnershipWait)
    return ownership_wait_error();
  // Without the errno in its field, no caller takes it for a shortage or a fault of a local disk.
  Error described = cause;
  if (!described.path.empty() && url.contains(described.path)) described.path.clear();
  return make_error(ErrorCode::kRemoteUnavailable, to_string(described))
      .with_cause_of(cause)
      .at(url);
}

bool is_missing_object(const Error& error) {
  return error.code == ErrorCode::kRemoteCorrupt && error.sys_errno == ENOENT;
}

Bucket::Bucket(ObjectStore& store, RemoteCounters& counters, RemoteLogId log, std::stop_token stop)
    : store_(store),
      counters_(counters),
      log_(std::move(log)),
      prefix_(to_string(log_.name) + '/' + log_.topic_id + '/'),
      stop_(std::move(stop)) {}

std::string Bucket::url_of(std::string_view name) const {
  return store_.location() + '/' + prefix_ + std::string(name);
}

Error Bucket::corrupt(std::string_view name, const std::string& what, std::int64_t position) const {
  counters_.add(&RemoteCounts::errors);
  return make_error(ErrorCode::kRemoteCorrupt, what).at(url_of(name), position);
}

Error Bucket::failure(std::string_view name, const Error& cause) const {
  Error error = request_failure(store_, prefix_ + std::string(name), cause, stop_);
  if (error.code != ErrorCode::kBusy) counters_.add(&RemoteCounts::errors);
  return error;
}

Result<std::string> Bucket::get(std::string_view name, const ObjectRange& range,
                                const ObjectSink& sink) const {
  counters_.add(&RemoteCounts::gets);
  std::uint64_t received = 0;
  Status accepted;  // a store need not pass the sink's error on
  const ObjectSink counting = [&](std::span<const std::byte> bytes) {
    received += bytes.size();
    if (accepted.ok()) accepted = sink(bytes);
    return accepted;
  };
  Result<std::string> version = store_.get(prefix_ + std::string(name), range, counting, stop_);
  counters_.add(&RemoteCounts::downloaded_bytes, received);
  ONCELOG_TRY(accepted);
  if (version.ok()) return version;
  if (version.error().code != ErrorCode::kNotFound) return failure(name, version.error());
  // A log has no manifest until its first leader writes one.
  if (name != kManifestObject) counters_.add(&RemoteCounts::errors);
  return missing(name);
}

Error Bucket::missing(std::string_view name) const {
  return Error{ErrorCode::kRemoteCorrupt, "the object is missing", ENOENT, url_of(name)};
}

Result<Bucket::WholeObject> Bucket::get_whole(std::string_view name) const {
  WholeObject object;
  const ObjectSink append = [&](std::span<const std::byte> bytes) -> Status {
    if (std::ssize(object.bytes) + std::ssize(bytes) > kWholeObjectBytesMax)
      return corrupt(name, "the object is too large", kWholeObjectBytesMax);
    object.bytes.insert(object.bytes.end(), bytes.begin(), bytes.end());
    return {};
  };
  ONCELOG_TRY_ASSIGN(object.version, get(name, {}, append));
  return object;
}

Result<std::vector<std::byte>> Bucket::get_hashed(const std::string& name,
                                                  std::uint64_t hash) const {
  return read_twice([&]() -> Result<std::vector<std::byte>> {
    ONCELOG_TRY_ASSIGN(WholeObject object, get_whole(name));
    if (xxh3_64(object.bytes) != hash)
      return corrupt(name, "the object does not match its hash in the manifest");
    return std::move(object.bytes);
  });
}

Result<StoredManifest> Bucket::read_manifest() const {
  Result<StoredManifest> stored = read_twice([this]() -> Result<StoredManifest> {
    ONCELOG_TRY_ASSIGN(WholeObject object, get_whole(kManifestObject));
    Result<RemoteManifest> manifest = decode_manifest(object.bytes);
    if (!manifest.ok() && is_unknown_version(manifest.error()))
      return failure(kManifestObject, manifest.error());
    if (!manifest.ok())
      return corrupt(kManifestObject, manifest.error().message, manifest.error().position);
    if (manifest->log != log_)
      return corrupt(kManifestObject, "the manifest is that of another log");
    if (object.version.empty())
      return failure(kManifestObject, make_error(ErrorCode::kIo, "the object has no version"));
    return StoredManifest{std::move(manifest).value(), std::move(object.version)};
  });
  if (!stored.ok() && is_missing_object(stored.error())) return StoredManifest{{.log = log_}, {}};
  return stored;
}

Result<bool> Bucket::is_deleted_since(const RemoteManifest& known, const Error& error) const {
  const auto has_object = [&](const RemoteSegment& segment) {
    return error.path.starts_with(url_of(segment.name + '.'));
  };
  if (!is_missing_object(error) || std::ranges::none_of(known.segments, has_object)) return false;
  ONCELOG_TRY_ASSIGN(const StoredManifest now, read_manifest());
  return now.manifest.serial > known.serial &&
         std::ranges::none_of(now.manifest.segments, has_object);
}

Status Bucket::confirm_corruption(const RemoteManifest& known, const Error& error) const {
  ONCELOG_TRY_ASSIGN(const bool is_deleted, is_deleted_since(known, error));
  if (is_deleted || error.code != ErrorCode::kRemoteCorrupt) return error;
  return {};
}

Status Bucket::write_manifest(const RemoteManifest& manifest, const std::string& version) const {
  const std::vector<std::byte> bytes = encode_manifest(manifest);
  const auto kind = version.empty() ? PutCondition::Kind::kAbsent : PutCondition::Kind::kVersion;
  return put(kManifestObject, ObjectSource::of(bytes), {kind, version});
}

Result<BlockTable> Bucket::read_table(const RemoteSegment& segment) const {
  const std::string name = segment.name + std::string(kBlockTableSuffix);
  ONCELOG_TRY_ASSIGN(const std::vector<std::byte> bytes, get_hashed(name, segment.table_hash));
  Result<BlockTable> table = decode_block_table(bytes);
  if (!table.ok() && is_unknown_version(table.error())) return failure(name, table.error());
  if (!table.ok()) return corrupt(name, table.error().message, table.error().position);
  return table;
}

Result<std::vector<std::byte>> Bucket::read_snapshot(const RemoteSegment& segment) const {
  return get_hashed(segment.name + std::string(kSnapshotSuffix), segment.snapshot_hash);
}

Status Bucket::read_blocks(const RemoteSegment& segment, const BlockTable& table, std::size_t first,
                           std::size_t end, BlockPool& pool, const OnBlock& on_block) const {
  const std::string name = segment.name + std::string(kBatchesSuffix);
  const std::int64_t end_position = table.blocks[end - 1].position + table.blocks[end - 1].bytes;
  std::size_t next = first;
  std::vector<std::byte> bytes;
  const ObjectSink collect = [&](std::span<const std::byte> received) -> Status {
    while (!received.empty() && next < end) {
      const RemoteBlock& block = table.blocks[next];
      const auto size = static_cast<std::size_t>(block.bytes);
      const std::span part = received.first(std::min(received.size(), size - bytes.size()));
      if (bytes.capacity() == 0) bytes = pool.take(size);
      bytes.insert(bytes.end(), part.begin(), part.end());
      received = received.subspan(part.size());
      if (bytes.size() < size) break;
      if (xxh3_64(bytes) != block.hash)
        return corrupt(name, "a block does not match its hash", block.position)
            .with_offset(block.first_offset);
      on_block(next++, std::exchange(bytes, {}));
    }
    return {};
  };
  return read_twice([&]() -> Status {
    bytes.clear();
    const std::int64_t position = table.blocks[next].position;
    const Status read = get(name, {position, end_position - position}, collect).status();
    if (next == end) return {};
    ONCELOG_TRY(read);
    return corrupt(name, "the object is truncated", table.blocks[next].position);
  });
}

Status Bucket::put(std::string_view name, const ObjectSource& source,
                   const PutCondition& condition) const {
  counters_.add(&RemoteCounts::puts);
  const Status stored = store_.put(prefix_ + std::string(name), source, condition, stop_);
  if (!stored.ok()) return failure(name, stored.error());
  counters_.add(&RemoteCounts::uploaded_bytes, static_cast<std::uint64_t>(source.size));
  return {};
}

Result<std::vector<ObjectEntry>> Bucket::list(const std::string& start_after) const {
  std::vector<ObjectEntry> entries;
  for (std::string last = prefix_ + start_after;;) {
    counters_.add(&RemoteCounts::lists);
    Result<ObjectList> page = store_.list(prefix_, last, stop_);
    if (!page.ok()) return failure({}, page.error());
    for (ObjectEntry& entry : page->entries) {
      if (entry.key <= last || !entry.key.starts_with(prefix_))
        return corrupt({}, "the listing is out of order at " + entry.key);
      entries.push_back({entry.key.substr(prefix_.size()), entry.size});
      last = std::move(entry.key);
    }
    if (!page->is_truncated || page->entries.empty()) return entries;
  }
}

Status Bucket::remove_all(std::span<const std::string> names,
                          const RemoteProgress& progress) const {
  for (std::size_t done = 0; done < names.size();) {
    std::vector<std::string> keys;
    while (done < names.size() && keys.size() < ObjectStore::kRemovedKeysMax)
      keys.push_back(prefix_ + names[done++]);
    counters_.add(&RemoteCounts::removes);
    if (const Status removed = store_.remove_many(keys, stop_); !removed.ok())
      return failure({}, removed.error());
    if (progress) progress(static_cast<std::int64_t>(done), std::ssize(names));
  }
  return {};
}

Status Bucket::remove(std::string_view name) const {
  counters_.add(&RemoteCounts::removes);
  const Status removed = store_.remove(prefix_ + std::string(name), stop_);
  return removed.ok() ? removed : failure(name, removed.error());
}

}  // namespace oncelog
