// The read path of a log: fetch by offset and lookup by timestamp.
//
// THREADS  any thread. It reads what the shard has published and takes no lock of the append path.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/fetch.h"
#include "oncelog/log.h"
#include "oncelog/result.h"

#include "index/ongoing_txns.h"
#include "txn/log/segment/read_view.h"
#include "txn/log/state/damage_monitor.h"
#include "txn/log/state/log_metadata.h"

namespace oncelog {

class FetchPageBuilder;
struct DiskAccess;

class LogReader {
 public:
  /// Returns the transactions whose markers readers cannot see yet. May wait for the shard.
  using UndecidedTxns = std::function<Result<std::vector<OngoingTxn>>()>;

  /// `view`, `metadata` and `damage` outlive the reader.
  LogReader(const ReadView& view, const LogMetadata& metadata, DamageMonitor& damage,
            UndecidedTxns undecided_txns)
      : view_(view),
        metadata_(metadata),
        damage_(damage),
        undecided_txns_(std::move(undecided_txns)) {}

  Result<FetchPage> fetch(const FetchRequest& request, FetchBuffer& buffer,
                          DiskAccess& access) const;
  /// See `Log::file_bytes_from`.
  std::int64_t file_bytes_from(Offset offset, std::int64_t limit) const;
  /// Ignores the records below `from`.
  Result<TimestampOffset> offset_for_timestamp(TimestampMs timestamp, Isolation isolation,
                                               Offset from = 0) const;

 private:
  const std::string& directory() const { return metadata_.directory(); }
  struct Attempt;
  Result<FetchPage> fetch_once(FetchRequest request, FetchBuffer& buffer, Attempt& attempt) const;
  Error report_failure(const char* operation, const OffsetSnapshot& offsets, Error error) const;
  Status add_verdicts(const OffsetSnapshot& offsets, Offset from, FetchPageBuilder& page) const;

  const ReadView& view_;
  const LogMetadata& metadata_;
  DamageMonitor& damage_;
  const UndecidedTxns undecided_txns_;
};

}  // namespace oncelog
