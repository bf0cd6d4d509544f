// Validates, verifies and appends the batches that begin a transaction.
#include "txn/coordinator/first_batches.h"

#include <span>

#include "storage/format/batch_header.h"
#include "storage/journal/journal_format.h"

namespace oncelog {

FirstBatches::FirstBatches(Shard& control, std::size_t count) : control_(control), appends_(count) {
  logs_.reserve(count);
  partitions_.reserve(count);
}

Status FirstBatches::add(const std::shared_ptr<LogCore>& log, Buffer batch,
                         const AppendOptions& options, bool checks_timestamps) {
  Append& append = appends_.at(logs_.size());
  append.owner = this;
  append.log = log.get();
  append.options = options;
  append.checks_timestamps = checks_timestamps;
  append.may_wait = append.defer_sync = true;
  ONCELOG_TRY(log->validate(std::move(batch), append));
  logs_.push_back(log);
  partitions_.push_back(log->name());
  entries_bytes_ +=
      std::int64_t{kJournalEntryBytes} + std::ssize(log->name().topic) + std::ssize(append.bytes);
  return {};
}

void FirstBatches::set_producer(const ProducerIdentity& producer) {
  for (Append& append : appends_) {
    ValidatedBatch& batch = append.input.batches[0];
    const std::span<std::byte> bytes = append.bytes.mutable_bytes();
    batch.content_hash = kNoContentHash;  // it is never retried
    batch.header.producer_id = producer.id;
    batch.header.producer_epoch = producer.epoch;
    encode_header(batch.header, bytes);
    batch.header.crc = batch_crc(bytes);
    encode_header(batch.header, bytes);
  }
}

Status FirstBatches::start_verification(std::size_t i, const TransactionalProducer& producer) {
  ONCELOG_TRY_ASSIGN(appends_[i].options.guard,
                     logs_[i]->start_verification(producer.identity.id, producer.identity.epoch, 0,
                                                  producer.transaction_version));
  return {};
}

void FirstBatches::Append::complete(Result<AppendResult> appended) {
  outcome = std::move(appended);
  loads = log->loads();
  owner->control_.dispatch([batches = owner] { batches->on_completed_(); });
}

}  // namespace oncelog
