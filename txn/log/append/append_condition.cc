// Compares a log's end with the offset that an append expects.
#include "txn/log/append/append_condition.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

namespace oncelog {
namespace {

Error settled_conflict(Offset expected, Offset end) {
  if (end == expected) {
    return make_error(ErrorCode::kBusy, "a failed write has dropped the appends after offset " +
                                            std::to_string(expected) + "; retry");
  }
  return make_error(ErrorCode::kOffsetConflict, "the log ends at offset " + std::to_string(end) +
                                                    ", not at the expected offset " +
                                                    std::to_string(expected))
      .with_offset(end);
}

}  // namespace

bool meets_condition(const LogWriter& writer, Offset expected) {
  return writer.ends().accepted_end() == expected && writer.producers().txns().open_count() == 0;
}

void explain_unmet_condition(LogWriter& writer, const LogMetadata& metadata, Offset expected,
                             std::function<void(Error)> refuse) {
  if (const std::optional<OngoingTxn> open = writer.producers().txns().first_open()) {
    return refuse(make_error(ErrorCode::kBusy,
                             "cannot append at an expected offset while the transaction of "
                             "producer " +
                                 std::to_string(open->producer_id) + " from offset " +
                                 std::to_string(open->first_offset) + " is undecided; retry")
                      .at(metadata.directory()));
  }
  const Offset end = writer.ends().accepted_end();
  writer.when_acknowledged(
      end, [&writer, &metadata, expected, end, then = std::move(refuse)](const Status& settled) {
        if (!settled.ok()) return then(settled.error());
        const Offset kept_end = std::min(end, writer.acknowledged_end());
        then(settled_conflict(expected, kept_end).at(metadata.directory()));
      });
}

}  // namespace oncelog
