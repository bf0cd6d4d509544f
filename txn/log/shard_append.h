// An append that something on the shard makes: no caller waits for it and none is called back.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "oncelog/buffer.h"
#include "oncelog/result.h"

#include "txn/append/append_op.h"
#include "txn/log/log_core.h"

namespace oncelog {

enum class AppendSync : std::uint8_t {
  kNow,       ///< acknowledge when durable, whatever the log's policy
  kDeferred,  ///< acknowledge when written
};

class ShardAppend final : public AppendOp {
 public:
  using Then = std::function<void(const Status&)>;

  /// Appends as a coordinator and waits for room. `then` runs on the log's shard, inside the log's
  /// acknowledgement. The driver of the log's shard only.
  static void start(LogCore& log, Buffer bytes, Then then, AppendSync sync);

  explicit ShardAppend(Then then) : then_(std::move(then)) {}
  void answer(Result<AppendResult> outcome) override;

 private:
  Then then_;
};

}  // namespace oncelog
