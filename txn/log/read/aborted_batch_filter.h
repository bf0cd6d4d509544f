// Applies the aborted transactions of a fetched page to its batches.
#pragma once

#include <cstddef>
#include <span>
#include <unordered_set>

#include "oncelog/control_record.h"
#include "oncelog/fetch.h"

namespace oncelog {

/// Identifies the aborted data batches of a page, which are visited in order.
class AbortedBatchFilter {
 public:
  explicit AbortedBatchFilter(const FetchPage& page) : page_(page), upcoming_(page.aborted()) {}

  /// A producer is in the set from the first offset of an aborted transaction to its marker, so it
  /// can abort several times within a page.
  void advance_to(const BatchHeader& header) {
    while (!upcoming_.empty() && upcoming_.front().first_offset <= header.last_offset()) {
      aborting_.insert(upcoming_.front().producer_id);
      upcoming_ = upcoming_.subspan(1);
    }
  }

  void apply_control(const BatchHeader& header, const Records& control) {
    if (control.records.empty()) return;  // emptied by compaction
    const Result<ControlType> type = decode_control_type(control.records.front().key);
    if (type.ok() && *type == ControlType::kAbort) aborting_.erase(header.producer_id);
  }

  Result<bool> is_aborted(std::size_t index) const {
    const BatchHeader& header = page_.batches()[index].header();
    if (page_.isolation() == Isolation::kReadCommitted) {
      return header.is_transactional() && aborting_.contains(header.producer_id);
    }
    // Omitting an undecided batch would lose it, because the page's next offset is past it.
    if (header.last_offset() < page_.last_stable_offset) {
      if (!header.is_transactional()) return false;
      if (!page_.verdicts().empty()) return page_.verdicts()[index] == BatchVerdict::kAborted;
    }
    return make_error(
               ErrorCode::kInvalidArgument,
               "cannot select committed records: the page was not fetched with kReadCommitted")
        .with_offset(header.base_offset);
  }

 private:
  const FetchPage& page_;
  std::span<const AbortedRange> upcoming_;
  std::unordered_set<ProducerId> aborting_;
};

}  // namespace oncelog
