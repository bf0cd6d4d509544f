// Each step starts within the completion of the previous one, so no reload comes between them.
#include "txn/engine/append/duplicate_searches.h"

#include <string>
#include <utility>

namespace oncelog {

std::optional<BatchSearch> DuplicateSearches::plan(const BatchHeader& retry) const {
  if (!retry.has_producer()) return std::nullopt;
  const std::optional<ProducerEntry> producer = tail_.producers().find(retry.producer_id);
  if (!producer || producer->epoch != retry.producer_epoch || producer->batch_count == 0)
    return std::nullopt;
  const ProducerBatch& oldest = producer->cached().front();
  return BatchSearch::create(retry, {oldest.first_offset(), oldest.first_sequence()},
                             log_.metadata.options().timestamp_type == TimestampType::kCreateTime);
}

void DuplicateSearches::start(const BatchSearch& search, Searched done) {
  if (running_ == kSearchesMax) {
    return done(make_error(ErrorCode::kBusy, "the log is searching for " +
                                                 std::to_string(kSearchesMax) +
                                                 " retried batches; retry")
                    .at(log_.metadata.directory()));
  }
  ++running_;
  tail_.when_settled(
      search.end(),
      [this, self = log_.tasks.keep_alive(), state = std::make_shared<BatchSearch>(search),
       done = std::move(done)](const Status& settled) { advance(state, settled, done); });
}

void DuplicateSearches::advance(const std::shared_ptr<BatchSearch>& search, const Status& last_step,
                                const Searched& done) {
  if (last_step.ok() && !search->is_done() && log_.lifecycle.is_open()) {
    return log_.tasks.run(
        [this, search] { return search->step(reader_); },
        [this, search, done](const Status& stepped) { advance(search, stepped, done); });
  }
  --running_;
  if (!last_step.ok()) return done(last_step.error());
  done(search->found());
}

}  // namespace oncelog
