// The requests of the simulated bucket. No lock is held while a hook, source or sink runs.
#include "oncelog/sim_bucket.h"

#include <algorithm>
#include <condition_variable>
#include <utility>

namespace oncelog {
namespace {

Error simulated_bucket_failure() {
  return make_error(ErrorCode::kIo, "simulated failure of the bucket");
}

}  // namespace

void SimBucket::on_request(std::function<BucketFault(const BucketRequest&)> hook) {
  const std::lock_guard lock(mutex_);
  hook_ = std::move(hook);
}

void SimBucket::deliver_late_writes() {
  std::unique_lock lock(mutex_);
  std::vector<Write> late = std::exchange(late_writes_, {});
  lock.unlock();
  for (Write& write : late)
    static_cast<void>(apply(std::move(write)));
}

std::uint64_t SimBucket::request_count() const {
  const std::lock_guard lock(mutex_);
  return requests_;
}

std::vector<std::string> SimBucket::keys() const {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> keys;
  keys.reserve(objects_.size());
  for (const auto& entry : objects_)
    keys.push_back(entry.first);
  return keys;
}

std::optional<std::vector<std::byte>> SimBucket::read(const std::string& key) const {
  const std::lock_guard lock(mutex_);
  const auto found = objects_.find(key);
  if (found == objects_.end()) return std::nullopt;
  return found->second.bytes;
}

void SimBucket::write(const std::string& key, std::optional<std::vector<std::byte>> bytes) {
  static_cast<void>(apply({key, std::move(bytes)}));
}

Result<BucketFault> SimBucket::begin(const BucketRequest& request, const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  ++requests_;
  const auto hook = hook_;
  lock.unlock();
  const BucketFault fault = hook ? hook(request) : BucketFault::kNone;
  if (fault == BucketFault::kHang) {
    lock.lock();
    std::condition_variable_any().wait(lock, stop, [] { return false; });
  }
  if (fault == BucketFault::kOutage || stop.stop_requested()) return simulated_bucket_failure();
  return fault;
}

Status SimBucket::apply(Write write) {
  const std::lock_guard lock(mutex_);
  const auto found = objects_.find(write.key);
  const std::string version = found == objects_.end() ? std::string() : found->second.version;
  const bool is_absent_wanted = write.condition.kind == PutCondition::Kind::kAbsent;
  if (write.condition.kind != PutCondition::Kind::kNone &&
      version != (is_absent_wanted ? std::string() : write.condition.version))
    return make_error(ErrorCode::kAlreadyExists, "the object has changed").at(write.key);
  if (write.bytes) {
    objects_[write.key] = {*std::move(write.bytes), std::to_string(++versions_)};
  } else {
    objects_.erase(write.key);
  }
  return {};
}

Status SimBucket::submit(Write write, BucketFault fault) {
  if (fault == BucketFault::kIgnored) return {};
  if (fault == BucketFault::kLateWrite) {
    const std::lock_guard lock(mutex_);
    late_writes_.push_back(std::move(write));
    return simulated_bucket_failure();
  }
  Status applied = apply(std::move(write));
  if (fault == BucketFault::kLostReply) return simulated_bucket_failure();
  return applied;
}

Status SimBucket::put(const std::string& key, const ObjectSource& source,
                      const PutCondition& condition, const std::stop_token& stop) {
  ONCELOG_TRY_ASSIGN(const BucketFault fault, begin({BucketRequest::Kind::kPut, key}, stop));
  std::vector<std::byte> bytes;
  for (std::size_t index = 0; std::ssize(bytes) < source.size; ++index) {
    ONCELOG_TRY_ASSIGN(const std::span<const std::byte> chunk, source.chunk(index));
    if (chunk.empty()) return make_error(ErrorCode::kInvalidArgument, "the source ended early");
    bytes.insert(bytes.end(), chunk.begin(), chunk.end());
  }
  return submit({key, std::move(bytes), condition}, fault);
}

Result<std::string> SimBucket::get(const std::string& key, const ObjectRange& range,
                                   const ObjectSink& sink, const std::stop_token& stop) {
  ONCELOG_TRY_ASSIGN(const BucketFault fault, begin({BucketRequest::Kind::kGet, key}, stop));
  std::unique_lock lock(mutex_);
  const auto found = objects_.find(key);
  if (found == objects_.end() || fault == BucketFault::kIgnored)
    return make_error(ErrorCode::kNotFound, "no such object").at(key);
  const std::vector<std::byte>& whole = found->second.bytes;
  const std::int64_t size = std::ssize(whole);
  const std::int64_t first = std::min(range.position, size);
  const std::int64_t end = range.bytes < 0 ? size : std::min(size, first + range.bytes);
  std::vector<std::byte> bytes(whole.begin() + first, whole.begin() + end);
  std::string version = found->second.version;
  if (fault == BucketFault::kWrongBytes && !bytes.empty())
    bytes[requests_ * 7919 % bytes.size()] ^= std::byte{1};
  lock.unlock();
  ONCELOG_TRY(sink(std::span(bytes).first(bytes.size() / 2)));
  if (fault == BucketFault::kLostReply) return simulated_bucket_failure();
  ONCELOG_TRY(sink(std::span(bytes).subspan(bytes.size() / 2)));
  return version;
}

Result<ObjectList> SimBucket::list(const std::string& prefix, const std::string& start_after,
                                   const std::stop_token& stop) {
  ONCELOG_TRY_ASSIGN(const BucketFault fault, begin({BucketRequest::Kind::kList, prefix}, stop));
  if (fault == BucketFault::kLostReply) return simulated_bucket_failure();
  ObjectList found;
  if (fault == BucketFault::kIgnored) return found;
  const std::lock_guard lock(mutex_);
  auto next =
      start_after < prefix ? objects_.lower_bound(prefix) : objects_.upper_bound(start_after);
  for (; next != objects_.end() && next->first.starts_with(prefix); ++next) {
    found.is_truncated = found.entries.size() == list_entries_max_;
    if (found.is_truncated) break;
    found.entries.push_back({next->first, std::ssize(next->second.bytes)});
  }
  return found;
}

Status SimBucket::remove(const std::string& key, const std::stop_token& stop) {
  ONCELOG_TRY_ASSIGN(const BucketFault fault, begin({BucketRequest::Kind::kRemove, key}, stop));
  return submit({key, std::nullopt}, fault);
}

}  // namespace oncelog
