// A transaction server in this process on the real machine. It never crashes by itself.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "tools/torture/txn/txn_host.h"
#include "tools/torture/txn/txn_server.h"

namespace oncelog::torture {

struct LocalTxnOptions {
  std::shared_ptr<Io> io;
  std::string data_dir;
  Driver driver = Driver::kCaller;
  std::int64_t ahead_ms = 0;  ///< how far earlier processes advanced the wall clock
  CommitStrategy commit = CommitStrategy::kPerLog;
};

class LocalTxnHost final : public TxnHost {
 public:
  explicit LocalTxnHost(const LocalTxnOptions& options);
  LocalTxnHost(const LocalTxnHost&) = delete;
  LocalTxnHost& operator=(const LocalTxnHost&) = delete;
  ~LocalTxnHost() override;

  Status open() override;
  Result<TxnResponse> request(const TxnCall& call) override { return server_.handle(call); }
  void crash_soon() override {}
  bool has_crashed() const override { return false; }
  void end_process() override { server_.abandon(); }

 private:
  class AheadIo;
  std::shared_ptr<AheadIo> io_;
  std::string data_dir_;
  Driver driver_;
  CommitStrategy commit_;
  TxnServer server_;
};

}  // namespace oncelog::torture
