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

  /// Appends as a coordinator and waits for room. `then` runs
  /// at the end of the round in which the append was answered, so that what became possible
  /// together is written together; `owner` lives until then. The shard's driver only.
  static void start(LogCore& log, Buffer bytes, std::shared_ptr<void> owner, Then then,
                    AppendSync sync);

  ShardAppend(Shard& shard, std::shared_ptr<void> owner, Then then)
      : shard_(shard), owner_(std::move(owner)), then_(std::move(then)) {}
  void answer(Result<AppendResult> outcome) override;

 private:
  Shard& shard_;
  std::shared_ptr<void> owner_;
  Then then_;
};

}  // namespace oncelog
