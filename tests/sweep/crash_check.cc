// Checks of a disk after a crash.
#include "tests/sweep/crash_check.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <utility>

#include "oncelog/fetch.h"
#include "oncelog/record_batch.h"

#include "tests/support/directory_image.h"
#include "tests/support/kafka_loader.h"
#include "tools/torture/check/replay.h"

namespace oncelog::test {
namespace {

using Violations = std::vector<std::string>;

const std::string kCrashed = "crashed";

kafka::LoaderConfig broker_config() {
  const LogOptions options = sweep_log_options();
  kafka::LoaderConfig config;
  config.index_interval_bytes = options.index_interval_bytes;
  config.segment_index_bytes = options.segment_index_bytes;
  config.now_ms = SimClock::kStartMs;
  return config;
}

bool may_be_shown(const History& history, std::uint32_t crc) {
  const auto fate = history.fates.find(crc);
  return fate != history.fates.end() &&
         (fate->second == Fate::kPlain || fate->second == Fate::kCommitted);
}

/// The state that the first `count` batches of the history amount to.
torture::Replay replay(const History& history, std::size_t count) {
  torture::Replay out;
  for (std::size_t i = 0; i < count; ++i)
    out.apply(torture::submission_of(history.sent[i].bytes), history.sent[i].first_offset);
  return out;
}

/// Entries that begin at or above `log_start`. A segment below it that a crash took out of its
/// removal comes back without its neighbours, so nobody can tell what lay there; the last stable
/// offset of an entry may lie there too. What readers are shown is checked on its own.
std::vector<std::array<std::int64_t, 4>> from(Offset log_start,
                                              const std::vector<torture::ReplayedTxn>& all) {
  std::vector<std::array<std::int64_t, 4>> out;
  for (const torture::ReplayedTxn& txn : all) {
    if (txn.first_offset < log_start) continue;
    out.push_back(
        {txn.producer_id, txn.first_offset, txn.last_offset, std::max(txn.last_stable, log_start)});
  }
  return out;
}

/// Batches as a broker would serve them hold every acknowledged one above the log start.
void check_broker_has_all(const kafka::Loaded& loaded, const History& history, Violations& out) {
  std::map<Offset, kafka::ServedBatch> served;
  for (const kafka::ServedBatch& batch : loaded.batches)
    served[batch.base_offset] = batch;
  for (std::size_t i = 0; i < history.acknowledged; ++i) {
    const SentBatch& sent = history.sent[i];
    if (sent.last_offset < history.log_start_pending) continue;
    const auto found = served.find(sent.first_offset);
    if (found == served.end()) {
      out.push_back("a broker misses acknowledged offset " + std::to_string(sent.first_offset));
      return;
    }
    if (found->second.bytes != sent.bytes) {
      out.push_back("a broker has other bytes at offset " + std::to_string(sent.first_offset));
      return;
    }
  }
}

void check_broker_shows_only_committed(const kafka::Loaded& loaded, const History& history,
                                       Violations& out) {
  std::size_t at = 0;
  for (const Offset offset : loaded.committed) {
    while (at < loaded.batches.size() && loaded.batches[at].last_offset < offset)
      ++at;
    if (at < loaded.batches.size() &&
        may_be_shown(history, parse_batch(loaded.batches[at].bytes).crc))
      continue;
    out.push_back("a broker shows offset " + std::to_string(offset) +
                  " of an aborted or open transaction");
    return;
  }
}

void check_broker(const DirectoryImage& image, const History& history, const std::string& when,
                  Violations& out) {
  const std::vector<kafka::StoredSegment> segments = kafka::stored_segments(image.files);
  if (when == kCrashed && kafka::has_torn_base_offset(segments)) return;
  Violations found;
  if (const Offset torn = kafka::first_torn_sealed_segment(segments); torn != kNoOffset)
    found.push_back("a broker drops the segments after segment " + std::to_string(torn));
  if (std::string wrong = kafka::wrong_trusted_file(image, segments); !wrong.empty())
    found.push_back(std::move(wrong));
  if (kafka::has_loader()) {
    const kafka::Loaded loaded = kafka::load(image, broker_config()).value();
    if (!loaded.refusal.empty()) found.push_back("a broker refuses the log: " + loaded.refusal);
    check_broker_has_all(loaded, history, found);
    check_broker_shows_only_committed(loaded, history, found);
  }
  for (const std::string& what : found)
    out.push_back(when + ": " + what);
}

/// Reads everything; returns how many of the history's batches are there, or nothing on trouble.
std::optional<std::size_t> check_served(const Log& log, const History& history, Violations& out) {
  const LogOffsets offsets = log.offsets();
  if (offsets.log_start < history.log_start || offsets.log_start > history.log_start_pending) {
    out.push_back("log start is " + std::to_string(offsets.log_start));
    return std::nullopt;
  }
  std::size_t count = 0;
  while (count < history.sent.size() && history.sent[count].last_offset < offsets.log_start) {
    ++count;
  }
  FetchBuffer buffer;
  FetchRequest request;
  request.isolation = Isolation::kLogEnd;
  request.offset = offsets.log_start;
  while (request.offset < offsets.log_end) {
    const Result<FetchPage> page = log.fetch(request, buffer);
    if (!page.ok()) {
      out.push_back("fetch at " + std::to_string(request.offset) + ": " + to_string(page.error()));
      return std::nullopt;
    }
    for (const RecordBatchView& batch : page->batches()) {
      if (count == history.sent.size() ||
          !std::equal(batch.bytes().begin(), batch.bytes().end(), history.sent[count].bytes.begin(),
                      history.sent[count].bytes.end())) {
        out.push_back("served at offset " + std::to_string(batch.header().base_offset) +
                      " is not what was sent");
        return std::nullopt;
      }
      ++count;
    }
    if (page->next_offset <= request.offset) {
      out.push_back("a fetch does not move on at " + std::to_string(request.offset));
      return std::nullopt;
    }
    request.offset = page->next_offset;
  }
  if (count < history.acknowledged) {
    out.push_back("acknowledged offset " + std::to_string(history.sent[count].first_offset) +
                  " is lost");
    return std::nullopt;
  }
  if (offsets.log_end != history.end_of(count)) {
    out.push_back("log end is " + std::to_string(offsets.log_end));
  }
  return count;
}

void check_committed_reads(const Log& log, const History& history, Violations& out) {
  FetchBuffer buffer;
  FetchRequest request;
  request.isolation = Isolation::kReadCommitted;
  request.offset = log.offsets().log_start;
  const Offset end = log.offsets().last_stable;
  while (request.offset < end) {
    const Result<FetchPage> page = log.fetch(request, buffer);
    if (!page.ok() || page->next_offset <= request.offset) {
      out.push_back("a committed fetch fails at " + std::to_string(request.offset));
      return;
    }
    std::vector<Records> storage;
    const auto records = visible_records(*page, request.offset, request.isolation, storage);
    if (!records.ok()) {
      out.push_back("records cannot be read: " + to_string(records.error()));
      return;
    }
    for (const VisibleRecord& record : *records) {
      if (may_be_shown(history, record.batch->header().crc)) continue;
      out.push_back("offset " + std::to_string(record.record.offset) +
                    " of an aborted or open transaction is shown");
      return;
    }
    request.offset = page->next_offset;
  }
}

bool same_producer(const ProducerInfo& ours, const torture::ReplayedProducer& theirs) {
  if (ours.epoch != theirs.epoch || ours.coordinator_epoch != theirs.coordinator_epoch ||
      ours.last_timestamp != theirs.last_timestamp ||
      ours.txn_first_offset != theirs.txn_first_offset ||
      ours.batches.empty() != theirs.cached().empty()) {
    return false;
  }
  if (ours.batches.empty()) return true;
  const ProducerInfo::Batch& last = ours.batches.back();
  const torture::ReplayedBatch& expected = theirs.cached().back();
  return last.last_sequence == expected.last_sequence && last.last_offset == expected.last_offset &&
         last.first_sequence == expected.first_sequence;
}

void check_state(const LogState& state, const History& history, std::size_t count,
                 Violations& out) {
  const torture::Replay expected = replay(history, count);
  const Offset last_stable =
      expected.open().empty() ? history.end_of(count) : expected.last_stable();
  if (state.last_stable_offset != last_stable) {
    out.push_back("last stable offset is " + std::to_string(state.last_stable_offset) + ", not " +
                  std::to_string(last_stable));
  }
  std::map<Offset, ProducerId> open;
  for (const OpenTxnInfo& txn : state.open_txns)
    open[txn.first_offset] = txn.producer_id;
  std::map<Offset, ProducerId> expected_open;
  for (const torture::ReplayedTxn& txn : expected.open())
    expected_open[txn.first_offset] = txn.producer_id;
  if (open != expected_open) out.emplace_back("open transactions differ");
  for (const ProducerInfo& producer : state.producers) {
    const auto* const found = expected.find(producer.producer_id);
    if (found == nullptr || !same_producer(producer, *found)) {
      out.push_back("producer " + std::to_string(producer.producer_id) + " differs");
    }
  }
  if (state.producers.size() != expected.producers().size()) {
    out.push_back(std::to_string(state.producers.size()) + " producers, not " +
                  std::to_string(expected.producers().size()));
  }
  std::vector<torture::ReplayedTxn> aborted;
  for (const AbortedTxnInfo& txn : state.aborted_txns) {
    aborted.push_back({txn.producer_id, txn.first_offset, txn.last_offset, txn.last_stable_offset});
  }
  if (from(state.log_start, aborted) != from(state.log_start, expected.aborted())) {
    out.emplace_back("aborted transactions differ");
  }
}

/// Unless the log was truncated, its indexes are exactly those that Kafka builds from the segments.
void check_indexes(const DirectoryImage& image, const History& history, Violations& out) {
  if (history.was_truncated || !kafka::has_loader()) return;
  const kafka::Loaded rebuilt =
      kafka::load(kafka::without_derived_files(image), broker_config()).value();
  if (!rebuilt.refusal.empty()) out.push_back("a broker cannot rebuild: " + rebuilt.refusal);
  for (const auto& [name, bytes] : rebuilt.files) {
    if (!name.ends_with(".index") && !name.ends_with(".timeindex")) continue;
    const auto ours = image.files.find(name);
    if (ours == image.files.end()) continue;
    // Kafka preallocates the indexes of its active segment with zeros.
    auto padded = ours->second;
    padded.resize(std::max(padded.size(), bytes.size()));
    if (padded != bytes) out.push_back(name + " differs from Kafka's");
  }
}

/// The log opened again; the store must outlive it.
struct Opened {
  std::shared_ptr<Store> store;
  std::shared_ptr<Log> log;
};

std::optional<Opened> open_again(const std::shared_ptr<Io>& io, Violations& out) {
  Opened opened;
  Result<std::shared_ptr<Store>> store = Store::open(sweep_store_options(io));
  if (!store.ok()) {
    out.push_back("the store does not open: " + to_string(store.error()));
    return std::nullopt;
  }
  opened.store = *store;
  Result<std::shared_ptr<Log>> log = opened.store->open_log(kSweepLog, sweep_log_options());
  if (!log.ok()) {
    out.push_back("the log does not open: " + to_string(log.error()));
    return std::nullopt;
  }
  opened.log = *log;
  return opened;
}

void check_ours(const std::shared_ptr<SimDisk>& disk, const History& history, Violations& out) {
  const std::optional<Opened> opened = open_again(std::make_shared<SimIo>(disk), out);
  if (!opened) return;
  const std::optional<std::size_t> count = check_served(*opened->log, history, out);
  if (!count) return;
  check_committed_reads(*opened->log, history, out);
  const Result<LogState> state = opened->log->state();
  if (!state.ok()) {
    out.push_back("no state: " + to_string(state.error()));
    return;
  }
  check_state(*state, history, *count, out);
  const Status closed = opened->store->close();
  if (!closed.ok()) out.push_back("close: " + to_string(closed.error()));
  SimIo reader(disk);
  const Result<DirectoryImage> image = image_of(reader.files(), kSweepRoot, to_string(kSweepLog));
  if (!image.ok()) {
    out.push_back("no image: " + to_string(image.error()));
    return;
  }
  check_broker(*image, history, "closed", out);
  check_indexes(*image, history, out);
}

}  // namespace

Violations check_after_crash(const std::shared_ptr<SimDisk>& disk, const History& history) {
  Violations out;
  {
    SimIo reader(disk);
    const Result<DirectoryImage> image = image_of(reader.files(), kSweepRoot, to_string(kSweepLog));
    // A journal has to be replayed before a broker may have the directory.
    const bool replay_first =
        reader.files().stat(std::string(kSweepRoot) + "/oncelog.journal").ok();
    // The root itself may be lost as long as nothing was acknowledged.
    if (image.ok() && !replay_first) check_broker(*image, history, kCrashed, out);
  }
  check_ours(disk, history, out);
  return out;
}

Violations check_recovery(const std::shared_ptr<SimDisk>& disk, const History& history) {
  Violations out;
  check_ours(disk, history, out);
  return out;
}

Violations check_crashes_of_recovery(const std::shared_ptr<SimDisk>& disk, const History& history,
                                     std::uint64_t seed) {
  constexpr std::uint64_t kOperations = 120;  // about as many as a recovery has
  std::uint64_t random = seed * 6364136223846793005U + 1442695040888963407U;
  Violations out;
  for (int crash = 0; crash < 2; ++crash) {
    random = random * 6364136223846793005U + 1442695040888963407U;
    const auto io = std::make_shared<SimIo>(disk);
    io->crash_at((random >> 33) % kOperations);
    Violations expected;
    (void)open_again(io, expected);
    disk->power_cut(PowerCut::kSubset, random);
  }
  History rest = history;
  {
    const std::optional<Opened> opened = open_again(std::make_shared<SimIo>(disk), out);
    if (!opened) return out;
    const std::optional<std::size_t> count = check_served(*opened->log, history, out);
    if (!count) return out;
    rest.sent.resize(*count);
    rest.acknowledged = *count;
    rest.log_start = opened->log->offsets().log_start;
    disk->power_cut(PowerCut::kNoneKept, random);
  }
  for (const std::string& what : check_after_crash(disk, rest)) {
    out.push_back("crashed again: " + what);
  }
  return out;
}

}  // namespace oncelog::test
