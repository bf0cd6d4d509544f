// A server in this process on the real machine. Nothing ends its lives but the process itself.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "tools/torture/txn/txn_server.h"
#include "tools/torture/txn/txn_world.h"

namespace oncelog::torture {

struct LocalTxnOptions {
  std::shared_ptr<Io> io;
  std::string data_dir;
  Driver driver = Driver::kCaller;
  std::int64_t ahead_ms = 0;  ///< of the wall clock: time that has passed in lives before
  CommitStrategy commit = CommitStrategy::kPerLog;
};

class LocalTxnWorld final : public TxnWorld {
 public:
  explicit LocalTxnWorld(const LocalTxnOptions& options);
  LocalTxnWorld(const LocalTxnWorld&) = delete;
  LocalTxnWorld& operator=(const LocalTxnWorld&) = delete;
  ~LocalTxnWorld() override;

  Status open() override;
  Result<TxnAnswer> ask(const TxnCall& call) override { return server_.answer(call); }
  void crash_soon() override {}
  bool dead() const override { return false; }
  void bury() override { server_.abandon(); }

 private:
  class AheadIo;
  std::shared_ptr<AheadIo> io_;
  std::string data_dir_;
  Driver driver_;
  CommitStrategy commit_;
  TxnServer server_;
};

}  // namespace oncelog::torture
