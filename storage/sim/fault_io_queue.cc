// Splits, retries, fails or forwards queued operations according to the fault plan.
#include "storage/sim/fault_io_queue.h"

#include <algorithm>
#include <iterator>

#include "storage/io/os_error.h"
#include "storage/sim/errno_error.h"

namespace oncelog::sim {
namespace {

constexpr std::int64_t kNsPerMs = 1'000'000;

std::size_t bytes_of(const IoRequest& request) {
  std::size_t bytes = 0;
  if (request.kind == IoRequest::Kind::kSync) return bytes;
  for (const Buffer& buffer : request.buffers)
    bytes += buffer.size();
  return bytes;
}

/// Copies `count` bytes, starting at `begin`, from the concatenation of `buffers`.
Buffer slice_of(const std::vector<Buffer>& buffers, std::size_t begin, std::size_t count) {
  std::vector<std::byte> bytes;
  for (const Buffer& buffer : buffers)
    bytes.insert(bytes.end(), buffer.bytes().begin(), buffer.bytes().end());
  return Buffer::copy_of(std::span(bytes).subspan(begin, count));
}

FaultPoint point_of(IoRequest::Kind kind) {
  switch (kind) {
    case IoRequest::Kind::kWrite:
      return FaultPoint::kWrite;
    case IoRequest::Kind::kSync:
      return FaultPoint::kFsync;
    case IoRequest::Kind::kRead:
      break;
  }
  return FaultPoint::kRead;
}

/// The bytes to transfer now and the result to report. Partial only if a rule triggered.
WriteFault transfer_fault(const std::optional<FaultRule>& rule, const IoRequest& request,
                          std::size_t bytes_left) {
  WriteFault fault = write_fault(rule, bytes_left);
  if (request.kind != IoRequest::Kind::kWrite && fault.result < 0) fault.bytes = 0;
  return fault;
}

}  // namespace

FaultIoQueue::Operation::Operation(IoRequest given)
    : request(std::move(given)),
      file(dynamic_cast<FaultFile*>(request.file.get())),
      transfer(request.kind, bytes_of(request)) {}

FaultIoQueue::~FaultIoQueue() {
  std::vector<IoCompletion> done;
  while (!operations_.empty())
    poll(done, -1);
}

void FaultIoQueue::submit(IoRequest request) {
  const std::uint64_t token = ++last_token_;
  operations_.emplace(token, Operation(std::move(request)));
  advance(token);
  // The inner queue never saw this operation, so wake a caller that is watching the descriptor.
  if (!ready_.empty()) inner_->wake();
}

void FaultIoQueue::submit_whole(std::uint64_t token, Operation& operation) {
  IoRequest inner;
  inner.kind = operation.request.kind;
  inner.token = token;
  inner.may_block = operation.request.may_block;
  inner.file = operation.file == nullptr ? operation.request.file : operation.file->inner();
  inner.position = operation.request.position;
  inner.sync_bytes = operation.request.sync_bytes;
  inner.buffers = std::move(operation.request.buffers);
  operation.whole = true;
  inner_->submit(std::move(inner));
}

void FaultIoQueue::submit_part(std::uint64_t token, Operation& operation, std::size_t bytes) {
  IoRequest inner;
  inner.kind = operation.request.kind;
  inner.token = token;
  inner.may_block = operation.request.may_block;
  inner.file = operation.file->inner();
  const std::size_t begin = operation.transfer.bytes_done();
  inner.position = operation.request.position + static_cast<std::int64_t>(begin);
  inner.buffers.push_back(slice_of(operation.request.buffers, begin, bytes));
  inner_->submit(std::move(inner));
}

void FaultIoQueue::advance(std::uint64_t token) {
  Operation& operation = operations_.at(token);
  const IoRequest& request = operation.request;
  // An invalid request gets its error from the inner queue.
  const bool is_invalid_read =
      request.kind == IoRequest::Kind::kRead && request.buffers.size() != 1;
  if (operation.file == nullptr || !operation.transfer.needs_os() || is_invalid_read)
    return submit_whole(token, operation);
  const std::optional<FaultRule> rule =
      context_->plan().next(point_of(request.kind), operation.file->path());
  if (!rule || rule->delay_ms == 0) return advance_with_rule(token, rule);
  operation.due_ns = context_->clock().monotonic_ns() + rule->delay_ms * kNsPerMs;
  ++held_;
}

/// Continues the operation under `rule`, if any. Each retry consults the plan again.
void FaultIoQueue::advance_with_rule(std::uint64_t token, const std::optional<FaultRule>& rule) {
  Operation& operation = operations_.at(token);
  const IoRequest& request = operation.request;
  const bool is_write = request.kind == IoRequest::Kind::kWrite;
  const std::size_t done = operation.transfer.bytes_done();
  const std::size_t left = operation.transfer.bytes_left();
  operation.flips_bit = rule && rule->flip_bit;
  if ((!rule || (operation.flips_bit && !is_write)) && done == 0)
    return submit_whole(token, operation);
  if (rule && is_write && corrupts_write(*rule)) {
    const Buffer bytes = slice_of(request.buffers, done, left);
    const std::int64_t at = request.position + static_cast<std::int64_t>(done);
    return finish(token, operation.file->write_corrupted(*rule, at, bytes.bytes()), 0);
  }
  if (rule && rule->lie) return finish(token, {}, 0);
  const WriteFault fault = transfer_fault(operation.flips_bit ? std::nullopt : rule, request, left);
  operation.result = fault.result;
  if (fault.bytes > 0) return submit_part(token, operation, fault.bytes);
  if (operation.transfer.advance(fault.result) != Transfer::Next::kFail) return advance(token);
  const bool is_sync = request.kind == IoRequest::Kind::kSync;
  if (is_sync) operation.file->lose_unsynced();
  const Error error = errno_error(operation.transfer.error_number(), operation.file->path(),
                                  is_sync ? -1 : request.position);
  finish(token, is_sync ? as_sync_failure(error) : error, 0);
}

bool FaultIoQueue::release_held() {
  if (held_ == 0) return false;
  const std::int64_t now_ns = context_->clock().monotonic_ns();
  std::vector<std::uint64_t> due;
  for (auto& [token, operation] : operations_) {
    if (operation.due_ns == kNotHeld || operation.due_ns > now_ns) continue;
    operation.due_ns = kNotHeld;
    due.push_back(token);
  }
  held_ -= due.size();
  for (const std::uint64_t token : due)
    advance_with_rule(token, std::nullopt);
  return !due.empty();
}

std::int64_t FaultIoQueue::timeout_until_due(std::int64_t timeout_ns) {
  if (held_ == 0 || timeout_ns == 0) return timeout_ns;
  const std::int64_t now_ns = context_->clock().monotonic_ns();
  std::int64_t until = timeout_ns;
  for (const auto& [token, operation] : operations_) {
    if (operation.due_ns == kNotHeld) continue;
    const std::int64_t left = std::max<std::int64_t>(operation.due_ns - now_ns, 0);
    until = until < 0 ? left : std::min(until, left);
  }
  return until;
}

void FaultIoQueue::part_done(IoCompletion completion) {
  const std::uint64_t token = completion.token;
  Operation& operation = operations_.at(token);
  operation.path = completion.path;
  if (operation.whole) {
    operation.request.buffers = std::move(completion.buffers);
    if (operation.flips_bit && completion.bytes > 0) {
      operation.file->flip_random_bit(operation.request.buffers.front().mutable_bytes().first(
          static_cast<std::size_t>(completion.bytes)));
    }
    return finish(token, std::move(completion.status), completion.bytes);
  }
  if (!completion.status.ok()) return finish(token, std::move(completion.status), 0);
  if (completion.kind == IoRequest::Kind::kRead) {
    operation.result = completion.bytes;
    const auto read = completion.buffers.front().bytes();
    std::copy_n(read.begin(), completion.bytes,
                operation.request.buffers.front().mutable_bytes().begin() +
                    static_cast<std::ptrdiff_t>(operation.transfer.bytes_done()));
  }
  switch (operation.transfer.advance(operation.result)) {
    case Transfer::Next::kContinue:
      return advance(token);
    case Transfer::Next::kFail:
      return finish(token,
                    errno_error(operation.transfer.error_number(), operation.file->path(),
                                operation.request.position),
                    0);
    case Transfer::Next::kDone:
      break;
  }
  const bool is_read = completion.kind == IoRequest::Kind::kRead;
  finish(token, {}, is_read ? static_cast<std::int64_t>(operation.transfer.bytes_done()) : 0);
}

void FaultIoQueue::finish(std::uint64_t token, Status status, std::int64_t bytes) {
  const auto found = operations_.find(token);
  IoRequest& request = found->second.request;
  IoCompletion completion;
  completion.kind = request.kind;
  completion.token = request.token;
  completion.status = std::move(status);
  completion.bytes = bytes;
  completion.path = found->second.path;
  completion.buffers = std::move(request.buffers);
  operations_.erase(found);
  ready_.push_back(std::move(completion));
}

std::size_t FaultIoQueue::poll(std::vector<IoCompletion>& done, std::int64_t timeout_ns) {
  for (;;) {
    release_held();
    std::vector<IoCompletion> parts;
    inner_->poll(parts, ready_.empty() ? timeout_until_due(timeout_ns) : 0);
    for (IoCompletion& part : parts)
      part_done(std::move(part));
    const bool released = release_held();
    const std::size_t count = ready_.size();
    std::move(ready_.begin(), ready_.end(), std::back_inserter(done));
    ready_.clear();
    // A finished part is not a completion for the caller, so keep waiting.
    if (count > 0 || (parts.empty() && !released) || timeout_ns == 0) return count;
  }
}

}  // namespace oncelog::sim
