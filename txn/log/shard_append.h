// An append that starts on the log's shard, with no blocked caller and no user callback.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "oncelog/buffer.h"
#include "oncelog/result.h"

#include "txn/log/append/append_op.h"
#include "txn/log/log_core.h"

namespace oncelog {

enum class AppendSync : std::uint8_t {
  kNow,       ///< acknowledge when durable, whatever the log's policy
  kDeferred,  ///< acknowledge when written
};

class ShardAppend final : public AppendOp {
 public:
  using Then = std::function<void(const Status&)>;
  using ResultThen = std::function<void(const Result<AppendResult>&)>;

  /// Appends with coordinator origin, and waits if the append queue is full. `then` runs on the
  /// log's shard, during the acknowledgement. Only the driver of that shard may call this.
  static void start(LogCore& log, Buffer bytes, Then then, AppendSync sync);
  /// The same, for a caller that needs the offsets.
  static void start_for_result(LogCore& log, Buffer bytes, ResultThen then, AppendSync sync);

  explicit ShardAppend(ResultThen then) : then_(std::move(then)) {}
  void complete(Result<AppendResult> outcome) override;

 private:
  ResultThen then_;
};

}  // namespace oncelog
