// Injects faults into queued operations. Each becomes zero or more operations of the inner queue.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "oncelog/fault_io.h"
#include "oncelog/io_queue.h"

#include "storage/io/transfer.h"
#include "storage/sim/fault_file.h"

namespace oncelog::sim {

class FaultIoQueue final : public IoQueue {
 public:
  FaultIoQueue(std::unique_ptr<IoQueue> inner, std::shared_ptr<FaultContext> context)
      : context_(std::move(context)), inner_(std::move(inner)) {}
  FaultIoQueue(const FaultIoQueue&) = delete;
  FaultIoQueue& operator=(const FaultIoQueue&) = delete;
  ~FaultIoQueue() override;

  void submit(IoRequest request) override;
  std::size_t poll(std::vector<IoCompletion>& done, std::int64_t timeout_ns) override;
  void wake() override { inner_->wake(); }
  std::size_t in_flight() const override { return operations_.size() + ready_.size(); }
  int native_handle() const noexcept override { return inner_->native_handle(); }

 private:
  static constexpr std::int64_t kNotHeld = -1;

  struct Operation {
    explicit Operation(IoRequest given);
    IoRequest request;  // the caller's request; its buffers move to the inner queue if `whole`
    FaultFile* file;    // the request's file; if null, the request is forwarded unchanged
    Transfer transfer;
    IoPath path = IoPath::kOther;    // of its last part
    std::int64_t result = 0;         // passed to `transfer` when the part in flight completes
    bool whole = false;              // the entire request is in flight, not a part of it
    bool flips_bit = false;          // kRead: flip a bit in the data read
    std::int64_t due_ns = kNotHeld;  // delayed until this monotonic time
  };

  /// Submits the operation's next part, or adds it to `ready_` if a rule completes it at once.
  void advance(std::uint64_t token);
  void advance_with_rule(std::uint64_t token, const std::optional<FaultRule>& rule);
  /// Resumes the operations whose delay has expired. Returns true if there were any.
  bool release_held();
  /// The time until the next delay expires, or `timeout_ns` if that is shorter.
  std::int64_t timeout_until_due(std::int64_t timeout_ns);
  void submit_whole(std::uint64_t token, Operation& operation);
  void submit_part(std::uint64_t token, Operation& operation, std::size_t bytes);
  /// Handles a completion of the inner queue, for a part or a whole request.
  void part_done(IoCompletion completion);
  void finish(std::uint64_t token, Status status, std::int64_t bytes);

  std::shared_ptr<FaultContext> context_;
  std::map<std::uint64_t, Operation> operations_;  // keyed by the token given to the inner queue
  std::vector<IoCompletion> ready_;
  std::size_t held_ = 0;  // the number of delayed operations
  std::uint64_t last_token_ = 0;
  std::unique_ptr<IoQueue> inner_;
};

}  // namespace oncelog::sim
