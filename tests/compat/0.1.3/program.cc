// A program written against release 0.1.3. Do not adapt it to later headers.
//
//   program write   creates the data directories of kStores, and NAME.token for each
//   program check   checks each store, completes its prepared transactions, and checks it again
//                   after a restart. Then it uses the other calls that the release added.
//
// Each store has these logs, with sidecars of version 4:
//
//   orders-0             leader epochs, aborted transactions in sealed segments, a truncation, and
//                        two prepared transactions, of which one has no saved token
//   payments-0           a raised log start offset, and the prepared transaction of NAME.token
//   accounts-0           aborted transactions before and after a compaction, and a tombstone
//   __consumer_offsets-0 a KIP-848 group, and offsets with a topic id, one of them prepared
//
// data.tar.gz is the result of `write`, linked with that release.
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <oncelog/completion_queue.h>
#include <oncelog/consumer.h>
#include <oncelog/crash_sweep.h>
#include <oncelog/file_overlay.h>
#include <oncelog/forwarding_io.h>
#include <oncelog/offset_store.h>
#include <oncelog/producer.h>
#include <oncelog/sim.h>
#include <oncelog/store.h>
#include <oncelog/transaction_coordinator.h>

namespace oncelog {
namespace {

struct StoreKind {
  const char* directory = "";
  CommitStrategy commit = CommitStrategy::kSharedJournal;
  bool is_closed = false;  ///< otherwise left by a power loss
  bool is_member = false;  ///< has the options of a cluster member
};

constexpr std::array kStores{
    StoreKind{.directory = "clean", .is_closed = true},
    StoreKind{.directory = "journal"},
    StoreKind{.directory = "member-clean", .is_closed = true, .is_member = true},
    StoreKind{.directory = "member-journal", .is_member = true},
    StoreKind{.directory = "member-per-log", .commit = CommitStrategy::kPerLog, .is_member = true},
};
constexpr const char* kOrdersId = "b3JkZXJzLXRvcGljLWlkIQ";  // "orders-topic-id!" in base64
constexpr const char* kGroup = "billing";

StoreOptions options_of(const StoreKind& kind) {
  return {.data_dirs = {kind.directory},
          .background = false,
          .cluster_id = "Y29tcGF0LWNsdXN0ZXIhIQ",
          .node_id = 1,
          .commit = kind.commit,
          .journal_bytes_max = 256 << 10,
          .verify_identity = kind.is_member,
          .sets_aside_corrupt_journal = kind.is_member};
}

Result<Backend> open_backend(const std::shared_ptr<Store>& store) {
  ONCELOG_TRY_ASSIGN(const auto offsets, OffsetStore::open(store, {.partitions = 1}));
  ONCELOG_TRY_ASSIGN(const auto coordinator,
                     TransactionCoordinator::open(store, {.partitions = 1}));
  return Backend{store, coordinator, offsets};
}

Buffer batch_of(std::string_view value) {
  RecordBatchBuilder batch;
  batch.add({.timestamp_ms = SimClock::kStartMs, .key = "k", .value = value});
  return std::move(batch).finish();
}

/// A group in epoch 2, whose one member subscribes to orders and owns its partition 0.
ConsumerGroupRecords consumer_group() {
  using std::string_literals::operator""s;
  const std::string version = "\0\0"s;
  const std::string epoch = "\0\0\0\2"s;
  const std::string no_tags = "\0"s;
  const std::string partitions = "\2orders-topic-id!\2\0\0\0\0"s + no_tags;
  // No instance id or rack; client id, host and topics; no pattern; 60,000 ms; no assignor; tag 0.
  const std::string member = "\0\0\7client\5host\2\7orders\0\0\0\xea\x60\0\1\0\1\0"s;
  // The previous epoch is 1, the state is stable, and no partition is being revoked.
  const std::string assignment = epoch + "\0\0\0\1\0"s + partitions + "\1";
  return {.group = kGroup,
          .records = {{GroupRecordType::kGroup, "", version + epoch + no_tags},
                      {GroupRecordType::kMember, "m", version + member},
                      {GroupRecordType::kTarget, "", version + epoch + no_tags},
                      {GroupRecordType::kMemberTarget, "m", version + partitions + no_tags},
                      {GroupRecordType::kMemberAssignment, "m", version + assignment + no_tags}},
          .is_complete = true};
}

// Writing the stores.

enum class Ending : std::uint8_t { kCommit, kAbort };

Status transact(Producer& producer, const Log& log, Ending ending,
                const std::vector<RecordInput>& records) {
  ONCELOG_TRY(producer.begin());
  for (const RecordInput& record : records)
    ONCELOG_TRY(producer.send(log.name(), record));
  ONCELOG_TRY(producer.flush());
  return ending == Ending::kCommit ? producer.commit() : producer.abort();
}

Status write_orders(Producer& producer, Log& log) {
  for (const LeaderEpoch epoch : {1, 3}) {
    const std::string value = "epoch" + std::to_string(epoch);
    ONCELOG_TRY(log.assign_leader_epoch(epoch));
    ONCELOG_TRY(transact(producer, log, Ending::kCommit, {{.key = "k", .value = value}}));
    ONCELOG_TRY(transact(producer, log, Ending::kAbort, {{.key = "k", .value = "aborted"}}));
    ONCELOG_TRY(log.roll().status());
  }
  const Offset end = log.offsets().log_end;
  ONCELOG_TRY(log.append(batch_of("truncated")).status());
  ONCELOG_TRY(log.append(batch_of("truncated")).status());
  return log.truncate(end);
}

Status write_accounts(Producer& producer, Log& log) {
  ONCELOG_TRY(transact(
      producer, log, Ending::kCommit,
      {{.key = "a", .value = "1"}, {.key = "b", .value = "1"}, {.key = "c", .value = "1"}}));
  ONCELOG_TRY(transact(producer, log, Ending::kAbort, {{.key = "a", .value = "aborted"}}));
  ONCELOG_TRY(log.roll().status());
  ONCELOG_TRY(transact(producer, log, Ending::kCommit, {{.key = "a", .value = "2"}, {.key = "c"}}));
  ONCELOG_TRY(transact(producer, log, Ending::kAbort, {{.key = "b", .value = "aborted"}}));
  ONCELOG_TRY(log.roll().status());
  ONCELOG_TRY(log.compact().status());
  ONCELOG_TRY(transact(producer, log, Ending::kCommit, {{.key = "d", .value = "1"}}));
  ONCELOG_TRY(transact(producer, log, Ending::kAbort, {{.key = "a", .value = "aborted"}}));
  return log.roll().status();
}

/// Returns the token of the second one, whose records a power loss leaves only in the journal.
Result<PreparedToken> prepare_transactions(const Backend& backend, Log& orders) {
  ONCELOG_TRY_ASSIGN(const auto undecided,
                     Producer::open(backend, {.transactional_id = "orders", .two_phase = true}));
  ONCELOG_TRY_ASSIGN(const auto decided,
                     Producer::open(backend, {.transactional_id = "payments", .two_phase = true}));
  ONCELOG_TRY(orders.append(batch_of("plain")).status());
  ONCELOG_TRY(undecided->begin());
  ONCELOG_TRY(undecided->send(orders.name(), {.key = "k", .value = "undecided"}));
  ONCELOG_TRY(undecided->prepare().status());

  ONCELOG_TRY(backend.offsets->store_consumer_group(consumer_group()));
  GroupOffset position{.partition = orders.name(), .offset = 1, .topic_id = kOrdersId};
  ONCELOG_TRY(backend.offsets->commit(kGroup, {position}));
  position.offset = 5;
  ONCELOG_TRY(decided->begin());
  ONCELOG_TRY(decided->send_offsets(kGroup, {position}));
  for (const char* topic : {"orders", "payments"})
    ONCELOG_TRY(decided->send({topic, 0}, {.key = "k", .value = "prepared"}));
  return decided->prepare();
}

Result<PreparedToken> fill_store(const std::shared_ptr<Store>& store, const StoreKind& kind) {
  const LogOptions compacted{.cleanup_delete = false, .cleanup_compact = true};
  std::vector<std::shared_ptr<Log>> logs;
  for (OpenOutcome& outcome :
       store->create_logs({{{"orders", 0}, {.retention_ms = -1}, kOrdersId, {kind.directory}},
                           {{"payments", 0}, {.retention_ms = -1}},
                           {{"accounts", 0}, compacted}})) {
    ONCELOG_TRY_ASSIGN(logs.emplace_back(), std::move(outcome.log));
  }
  ONCELOG_TRY_ASSIGN(const Backend backend, open_backend(store));
  ONCELOG_TRY_ASSIGN(const auto producer, Producer::open(backend, {.transactional_id = "p"}));
  ONCELOG_TRY(write_accounts(*producer, *logs[2]));
  ONCELOG_TRY(logs[1]->append(batch_of("deleted")).status());
  ONCELOG_TRY(logs[1]->append(batch_of("plain")).status());
  ONCELOG_TRY(logs[1]->delete_records(1).status());
  ONCELOG_TRY(store->checkpoint());
  ONCELOG_TRY(write_orders(*producer, *logs[0]));
  return prepare_transactions(backend, *logs[0]);
}

Status write_store(const StoreKind& kind) {
  const auto io = std::make_shared<SimIo>(std::make_shared<SimDisk>());
  StoreOptions options = options_of(kind);
  options.io = io;
  options.driver = Driver::kCaller;
  ONCELOG_TRY_ASSIGN(const auto store, Store::open(options));
  ONCELOG_TRY_ASSIGN(const PreparedToken token, fill_store(store, kind));
  std::ofstream(std::string(kind.directory) + ".token") << token.id << ' ' << token.epoch << '\n';
  if (kind.is_closed) ONCELOG_TRY(store->close());

  const std::shared_ptr<SimDisk> disk = io->disk().clone();
  disk->power_cut(PowerCut::kNoneKept, 1);
  for (const std::string& path : disk->paths()) {
    if (path.ends_with('/')) {
      std::filesystem::create_directories(path);
      continue;
    }
    ONCELOG_TRY_ASSIGN(const auto bytes, disk->read_file(path));
    std::ofstream(path).write(reinterpret_cast<const char*>(bytes.data()), std::ssize(bytes));
  }
  return {};
}

// Checking the stores.

Status expect(bool holds, const std::string& failure) {
  if (holds) return {};
  return make_error(ErrorCode::kDamaged, failure);
}

Status expect_equal(const std::string& subject, const std::string& found,
                    const std::string& expected) {
  return expect(found == expected, subject + ": found '" + found + "', not '" + expected + "'");
}

std::string text_of(const OptionalBytes& bytes) {
  return bytes ? std::string(reinterpret_cast<const char*>(bytes->data()), bytes->size()) : "null";
}

/// `expected` has "offset:key=value " for each committed record.
Status check_records(Store& store, const std::string& topic, const std::string& expected) {
  ONCELOG_TRY_ASSIGN(const auto log, store.find_log({topic, 0}));
  const LogOffsets offsets = log->offsets();
  FetchRequest request{
      .offset = offsets.log_start, .isolation = Isolation::kReadCommitted, .verify_epochs = true};
  FetchBuffer buffer;
  std::vector<Records> storage;
  std::string found;
  while (request.offset < offsets.last_stable) {
    ONCELOG_TRY_ASSIGN(const auto page, log->fetch(request, buffer));
    ONCELOG_TRY_ASSIGN(const auto records,
                       visible_records(page, request.offset, request.isolation, storage));
    for (const VisibleRecord& visible : records) {
      found += std::to_string(visible.record.offset) + ':' + text_of(visible.record.key) + '=' +
               text_of(visible.record.value) + ' ';
    }
    ONCELOG_TRY(expect(page.next_offset > request.offset, topic + ": a fetch did not advance"));
    request.offset = page.next_offset;
  }
  return expect_equal("committed records of " + topic, found, expected);
}

Status check_integrity(Log& log) {
  ONCELOG_TRY_ASSIGN(const LogState state, log.state());
  ONCELOG_TRY_ASSIGN(const ScrubReport report, log.scrub());
  if (!report.findings.empty()) return expect(false, to_string(report.findings.front()));
  ONCELOG_TRY(expect_equal("scrubbed segments of " + log.directory(),
                           std::to_string(report.segments),
                           std::to_string(state.segments.size() - 1)));
  return log.integrity();
}

/// Opens the store and all its logs, none of which may be corrupt.
Result<Backend> open_intact(const StoreKind& kind) {
  StoreOptions options = options_of(kind);
  options.must_exist = true;
  ONCELOG_TRY_ASSIGN(const auto store, Store::open(options));
  std::vector<OpenOutcome> outcomes = store->open_logs_with({.sole_writer = kind.is_member});
  ONCELOG_TRY(expect_equal("logs", std::to_string(outcomes.size()), "5"));
  for (OpenOutcome& outcome : outcomes) {
    ONCELOG_TRY_ASSIGN(const auto log, std::move(outcome.log));
    const RecoveryReport& report = log->recovery_report();
    ONCELOG_TRY(expect(!kind.is_closed || (report.sidecar_used && report.rebuilt.empty()),
                       log->directory() + ": a derived file was rejected: " + to_string(report)));
    ONCELOG_TRY(check_integrity(*log));
  }
  return open_backend(store);
}

Status close_backend(const Backend& backend) {
  ONCELOG_TRY(backend.coordinator->close());
  return backend.store->close();
}

Status check_orders(Store& store, const std::string& completed) {
  ONCELOG_TRY(check_records(store, "orders", "0:k=epoch1 4:k=epoch3 8:k=plain " + completed));
  ONCELOG_TRY_ASSIGN(const auto log, store.find_log({"orders", 0}));
  ONCELOG_TRY(expect_equal("topic id", log->topic_id(), kOrdersId));
  ONCELOG_TRY(expect_equal("retention.ms", std::to_string(log->options().retention_ms), "-1"));
  ONCELOG_TRY_ASSIGN(const LogState state, log->state());
  std::string epochs;
  for (const LeaderEpochInfo& entry : state.leader_epochs)
    epochs += std::to_string(entry.epoch) + '@' + std::to_string(entry.start_offset) + ' ';
  return expect_equal("leader epochs", epochs, "1@0 3@4 ");
}

Status check_group(OffsetStore& store, const std::string& expected_offset) {
  ONCELOG_TRY_ASSIGN(const auto groups, store.consumer_groups(0));
  ONCELOG_TRY(expect(groups == std::vector{consumer_group()}, "the KIP-848 group has changed"));
  ONCELOG_TRY_ASSIGN(const auto offsets, store.offsets(kGroup));
  std::string found;
  for (const GroupOffset& offset : offsets) {
    ONCELOG_TRY(expect_equal("topic id of the group offset", offset.topic_id, kOrdersId));
    found += std::to_string(offset.offset) + (offset.pending ? " pending" : "");
  }
  return expect_equal("group offset", found, expected_offset);
}

Status check_deleted_record_is_reported(const Backend& backend) {
  ONCELOG_TRY_ASSIGN(const auto consumer,
                     Consumer::open(backend, {{"payments", 0}}, {.fail_on_data_loss = true}));
  ONCELOG_TRY(consumer->seek({"payments", 0}, 0));
  const auto polled = consumer->poll();
  return expect(!polled.ok() && polled.error().code == ErrorCode::kOffsetOutOfRange &&
                    polled.error().offset == 1,
                "the consumer did not report that payments starts at offset 1");
}

Status complete(const Backend& backend, const std::string& id, const PreparedToken& token) {
  ONCELOG_TRY_ASSIGN(const TransactionInfo info, backend.coordinator->describe(id));
  ONCELOG_TRY(expect(info.prepared, "the transaction " + id + " is not prepared"));
  ONCELOG_TRY_ASSIGN(
      const auto producer,
      Producer::open(backend, {.transactional_id = id, .two_phase = true, .keep_prepared = true}));
  return producer->complete(token);
}

Status check_and_change_store(const StoreKind& kind) {
  ONCELOG_TRY_ASSIGN(const Backend backend, open_intact(kind));
  ONCELOG_TRY(check_orders(*backend.store, ""));
  ONCELOG_TRY(check_records(*backend.store, "payments", "1:k=plain "));
  ONCELOG_TRY(check_records(*backend.store, "accounts", "1:b=1 6:a=2 7:c=null 11:d=1 "));
  ONCELOG_TRY(check_group(*backend.offsets, "1 pending"));
  ONCELOG_TRY(check_deleted_record_is_reported(backend));

  PreparedToken token;
  std::ifstream(std::string(kind.directory) + ".token") >> token.id >> token.epoch;
  ONCELOG_TRY(complete(backend, "payments", token));
  ONCELOG_TRY(complete(backend, "orders", {}));
  ONCELOG_TRY_ASSIGN(const auto accounts, backend.store->find_log({"accounts", 0}));
  ONCELOG_TRY(accounts->compact().status());
  return close_backend(backend);
}

/// The tombstone has expired, because the simulator's clock was in 2023 at the first compaction.
Status check_changed_store(const StoreKind& kind) {
  ONCELOG_TRY_ASSIGN(const Backend backend, open_intact(kind));
  ONCELOG_TRY(check_orders(*backend.store, "10:k=prepared "));
  ONCELOG_TRY(check_records(*backend.store, "payments", "1:k=plain 2:k=prepared "));
  ONCELOG_TRY(check_records(*backend.store, "accounts", "1:b=1 6:a=2 11:d=1 "));
  ONCELOG_TRY(check_group(*backend.offsets, "5"));
  ONCELOG_TRY_ASSIGN(const auto orders, backend.store->find_log({"orders", 0}));
  ONCELOG_TRY(
      expect_equal("last stable offset", std::to_string(orders->offsets().last_stable), "13"));
  return close_backend(backend);
}

// The calls that need no stored data.

/// Passes a callback to `start`, and polls `queue` until it has run.
template <class Outcome, class Start>
Outcome await(PolledQueue& queue, const Start& start) {
  std::optional<Outcome> outcome;
  const auto done = [&outcome](Outcome result) { outcome.emplace(std::move(result)); };
  start(on_queue<Outcome>(queue, done));
  while (!outcome)
    queue.poll(-1);
  return std::move(*outcome);
}

Status check_event_loop_calls() {
  ONCELOG_TRY_ASSIGN(const auto queue, PolledQueue::create());
  ONCELOG_TRY_ASSIGN(const auto store, Store::open({.data_dirs = {"events"}, .background = false}));
  auto created = await<std::vector<OpenOutcome>>(*queue, [&](auto done) {
    store->create_logs_async({{{"events", 0}}}, std::move(done));
  });
  ONCELOG_TRY_ASSIGN(const auto log, std::move(created.at(0).log));
  ONCELOG_TRY(await<Result<AppendResult>>(*queue, [&](auto done) {
                log->append(batch_of("v"), {.validate_in_background = true}, std::move(done));
              }).status());

  FetchBuffer buffer;
  const FetchRequest request{.file_ranges_only = true, .range_check = RangeCheck::kAlways};
  ONCELOG_TRY_ASSIGN(const auto page, await<Result<FetchPage>>(*queue, [&](const auto& done) {
                       if (auto ready = log->fetch_async(request, buffer, done))
                         done(std::move(*ready));
                     }));
  ONCELOG_TRY(expect(page.next_offset == 1 && page.file_ranges().size() == 1,
                     "fetch_async did not return the batch as one file range"));
  const auto deleted = await<std::vector<Status>>(*queue, [&](auto done) {
    store->delete_logs_async({{"events", 0}}, std::move(done));
  });
  ONCELOG_TRY(Status(deleted.at(0)));
  return store->close();
}

/// Stops compiling if the I/O interface gets a function that the base classes do not forward.
class WrappedIo final : public ForwardingIo {
 public:
  explicit WrappedIo(const std::shared_ptr<Io>& io) : ForwardingIo(io), files_(io->files()) {}
  FileSystem& files() override { return files_; }

 private:
  ForwardingFileSystem files_;
};

Status check_crash_sweep() {
  const auto open_store = [](const std::shared_ptr<SimIo>& io) {
    return Store::open({.data_dirs = {"data"},
                        .io = std::make_shared<WrappedIo>(io),
                        .driver = Driver::kCaller,
                        .background = false});
  };
  const OpenLogOptions options{.config = {{"retention.ms", "-1"}}};
  bool is_acknowledged = false;
  const SimProgram workload = [&](const std::shared_ptr<SimIo>& io) -> Status {
    is_acknowledged = false;
    ONCELOG_TRY_ASSIGN(const auto store, open_store(io));
    ONCELOG_TRY_ASSIGN(const auto log, store->open_log_with({"events", 0}, options));
    ONCELOG_TRY(log->append(batch_of("v")).status());
    is_acknowledged = true;
    return store->close();
  };
  int acknowledged_states = 0;
  const SimProgram check = [&](const std::shared_ptr<SimIo>& io) -> Status {
    if (!is_acknowledged) return {};
    ++acknowledged_states;
    ONCELOG_TRY_ASSIGN(const auto store, open_store(io));
    ONCELOG_TRY(store->open_log_with({"events", 0}, {}, IfMissing::kFail).status());
    return check_records(*store, "events", "0:k=v ");
  };
  ONCELOG_TRY(sweep_crash_points(workload, check, {.seed = 1}).status());
  return expect(acknowledged_states > 0, "the sweep had no crash after the append");
}

Status check_file_overlay() {
  FileOverlay overlay(std::make_shared<OverlayStorage>());
  ONCELOG_TRY(overlay.write(1, {std::byte{'x'}, std::byte{'y'}}));
  overlay.truncate(2);
  std::array bytes{std::byte{'a'}, std::byte{'b'}, std::byte{'c'}};
  ONCELOG_TRY(overlay.apply(0, bytes.size(), bytes));
  return expect_equal("overlaid bytes", text_of(bytes), "axc");
}

Status write_all() {
  for (const StoreKind& kind : kStores)
    ONCELOG_TRY(write_store(kind));
  return {};
}

Status check_all() {
  for (const StoreKind& kind : kStores) {
    std::printf("checking %s\n", kind.directory);
    ONCELOG_TRY(check_and_change_store(kind));
    ONCELOG_TRY(check_changed_store(kind));
  }
  std::puts("checking the new calls");
  ONCELOG_TRY(check_event_loop_calls());
  ONCELOG_TRY(check_crash_sweep());
  return check_file_overlay();
}

}  // namespace
}  // namespace oncelog

int main(int argc, char** argv) {
  const bool writes = argc > 1 && std::string(argv[1]) == "write";
  const oncelog::Status status = writes ? oncelog::write_all() : oncelog::check_all();
  if (!status.ok()) std::puts(to_string(status.error()).c_str());
  return status.ok() ? 0 : 1;
}
