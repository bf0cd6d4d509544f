// The optional engines of oncelog-peers.
#pragma once

#include <string>
#include <string_view>

#include "oncelog/result.h"

#include "tools/bench/peers/baseline.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {

inline constexpr std::string_view kPeersProgram = "oncelog-peers";

struct PeerEngine {
  const char* name;
  const char* mode;  ///< the first argument of oncelog-peers
  const char* package;
};
inline constexpr PeerEngine kRocksDb{"RocksDB", "rocksdb", "librocksdb-dev"};
inline constexpr PeerEngine kSqlite{"SQLite", "sqlite", "libsqlite3-dev"};

/// Returns kUnsupported, with the reason, if the engine cannot run.
inline Status check_peer(const PeerEngine& peer) {
  const Result<Json> engines = run_program(kPeersProgram, {"engines"});
  if (engines.ok() && (*engines)[peer.mode].as_bool()) return {};
  const std::string reason =
      engines.ok()
          ? text("its library is not installed, or its headers were missing at build time ({})",
                 peer.package)
          : to_string(engines.error());
  return make_error(ErrorCode::kUnsupported, text("{} is not measured: {}", peer.name, reason));
}

}  // namespace oncelog::tools::bench
