// A user callback. The thread that runs it also destroys it (see shard.h).
#pragma once

namespace oncelog {

class ShardCallback {
 public:
  ShardCallback() = default;
  ShardCallback(const ShardCallback&) = delete;
  ShardCallback& operator=(const ShardCallback&) = delete;
  virtual ~ShardCallback() = default;
  virtual void run() = 0;
};

}  // namespace oncelog
