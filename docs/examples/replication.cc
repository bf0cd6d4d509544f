// Replicates one log between two stores, through failovers. docs/guides/building-a-broker.md
// explains it.
//
// The leader uses callbacks, as a server does. The follower blocks, as on a fetcher thread.
#include <algorithm>
#include <cstddef>
#include <cstdio>
#include <ctime>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <oncelog/oncelog.h>

namespace {

using oncelog::ErrorCode;
using oncelog::Isolation;
using oncelog::LeaderEpoch;
using oncelog::Log;
using oncelog::Offset;
using oncelog::Result;
using oncelog::Status;
using oncelog::WaitOutcome;

constexpr int kFetchWaitMs = 50;            // replica.fetch.wait.max.ms
constexpr int kProduceTimeoutMs = 600'000;  // of the client's request

struct Request {
  LeaderEpoch leader_epoch = 0;  ///< from the election
  LeaderEpoch last_epoch = 0;    ///< of the follower's log
  Offset offset = 0;             ///< the follower's log end
  Offset high_watermark = 0;     ///< the follower's
};

struct Response {
  oncelog::LogOffsets leader = {};
  oncelog::LeaderEpochEnd diverging = {};  ///< the last common epoch, if the follower must truncate
  std::vector<std::byte> batches = {};
};

using Respond = std::function<void(Result<Response>)>;

// The leader.

/// Handles a produce request with acks=all.
void produce(Log& log, LeaderEpoch epoch, oncelog::Buffer batch,
             const std::function<void(Status)>& respond) {
  const auto replicated = [respond](const Result<WaitOutcome>& outcome) {
    if (!outcome.ok() || *outcome == WaitOutcome::kReady) return respond(outcome.status());
    respond(make_error(ErrorCode::kBusy, "replication timed out; the outcome is unknown"));
  };
  log.append(std::move(batch), {.leader_epoch = epoch},
             [=, &log](const Result<oncelog::AppendResult>& appended) {
               if (!appended.ok()) return respond(appended.error());
               log.when_replicated(appended->last_offset, epoch, kProduceTimeoutMs, replicated);
             });
}

/// Compares the follower's log with the leader's. The response has no batches yet.
Result<Response> compare(const Log& log, const Request& request) {
  if (request.leader_epoch != log.leader_epoch())
    return make_error(ErrorCode::kFencedLeaderEpoch, "the fetch is for another leader epoch");
  Response response{.leader = log.offsets()};
  if (request.last_epoch == oncelog::kNoLeaderEpoch) return response;
  ONCELOG_TRY_ASSIGN(const auto end, log.end_offset_for_epoch(request.last_epoch));
  if (end.epoch < request.last_epoch || end.end_offset < request.offset) response.diverging = end;
  return response;
}

bool is_in_range(Offset offset, const oncelog::LogOffsets& leader) {
  return offset >= leader.log_start && offset <= leader.acknowledged_end;
}

Result<Response> read_batches(const Log& log, const Request& request) {
  ONCELOG_TRY_ASSIGN(Response response, compare(log, request));
  thread_local oncelog::FetchBuffer buffer;
  const oncelog::FetchRequest wanted{
      .offset = request.offset, .isolation = Isolation::kAcknowledged, .verify_epochs = true};
  ONCELOG_TRY_ASSIGN(const oncelog::FetchPage page, log.fetch(wanted, buffer));
  for (const oncelog::RecordBatchView& batch : page.batches())
    response.batches.insert(response.batches.end(), batch.bytes().begin(), batch.bytes().end());
  return response;
}

/// Handles the fetch request of the only follower.
void serve_fetch(Log& log, const Request& request, const Respond& respond) {
  const Result<Response> found = compare(log, request);
  if (!found.ok() || found->diverging.end_offset >= 0 ||
      !is_in_range(request.offset, found->leader))
    return respond(found);
  const auto read = [=, &log](const Result<WaitOutcome>& outcome) {
    respond(outcome.ok() ? read_batches(log, request) : outcome.error());
  };
  // Both replicas have the records below the fetch offset.
  log.set_high_watermark(request.offset, [=, &log](const Result<Offset>& committed) {
    if (!committed.ok()) return respond(committed.error());
    if (*committed > request.high_watermark) return read(WaitOutcome::kReady);
    log.when(request.offset, Isolation::kAcknowledged, kFetchWaitMs, read);
  });
}

// The follower.

Status append_batches(Log& log, LeaderEpoch epoch, std::vector<std::byte> batches) {
  ONCELOG_TRY_ASSIGN(const auto first, oncelog::RecordBatchView::parse(batches));
  const oncelog::LogOffsets own = log.offsets();
  // The log was restarted at the leader's log start, and that is inside a batch.
  if (own.log_start == own.log_end && first.header().base_offset < own.log_start)
    ONCELOG_TRY(log.truncate_fully(first.header().base_offset));
  ONCELOG_TRY(log.append(oncelog::Buffer(std::move(batches)),
                         {.origin = oncelog::AppendOrigin::kReplica, .leader_epoch = epoch}));
  return {};
}

/// Applies a fetch response, and returns whether the follower has caught up.
Result<bool> apply_response(Log& log, const Request& request, Response response) {
  const oncelog::LogOffsets& leader = response.leader;
  // At the log start, the leader no longer has the epochs to confirm an uncommitted tail.
  if (request.offset < leader.log_start ||
      (request.offset == leader.log_start && request.high_watermark < request.offset)) {
    std::printf("  restarting at %lld\n", static_cast<long long>(leader.log_start));
    ONCELOG_TRY(log.truncate_fully(leader.log_start));
    return false;
  }
  Offset common = std::min(request.offset, leader.acknowledged_end);
  const bool diverges = response.diverging.end_offset >= 0;
  if (diverges) {
    ONCELOG_TRY_ASSIGN(const auto own, log.end_offset_for_epoch(response.diverging.epoch));
    common = std::min({common, own.end_offset, response.diverging.end_offset});
  }
  if (diverges || common < request.offset) {
    std::printf("  truncating to %lld\n", static_cast<long long>(common));
    ONCELOG_TRY(log.truncate(common));
    return false;
  }
  const bool caught_up = response.batches.empty();
  if (!caught_up)
    ONCELOG_TRY(append_batches(log, request.leader_epoch, std::move(response.batches)));
  ONCELOG_TRY_ASSIGN(const Offset committed, log.set_high_watermark(leader.high_watermark));
  const Offset start = std::min(leader.log_start, committed);
  if (start > log.offsets().log_start) ONCELOG_TRY(log.delete_records(start));
  return caught_up;
}

/// A broker would send each request over the network, and continue after it has caught up.
Status follow(Log& log, Log& leader, LeaderEpoch epoch) {
  ONCELOG_TRY(log.resign_leadership());
  for (bool caught_up = false; !caught_up;) {
    const oncelog::LogOffsets own = log.offsets();
    const Request request{epoch, log.leader_epoch(), own.log_end, own.high_watermark};
    const auto reply = std::make_shared<std::promise<Result<Response>>>();
    auto received = reply->get_future();
    serve_fetch(leader, request,
                [reply](Result<Response> response) { reply->set_value(std::move(response)); });
    ONCELOG_TRY_ASSIGN(Response response, received.get());
    ONCELOG_TRY_ASSIGN(caught_up, apply_response(log, request, std::move(response)));
  }
  return {};
}

// The clients and the elections.

/// Sends one batch with a record per letter, and returns once the leader has stored it.
Result<std::future<Status>> send(Log& leader, LeaderEpoch epoch, const std::string& letters) {
  oncelog::RecordBatchBuilder batch;
  for (const char letter : letters)
    batch.add({.timestamp_ms = std::time(nullptr) * 1000, .value = std::string(1, letter)});
  const auto reply = std::make_shared<std::promise<Status>>();
  auto received = reply->get_future();
  const Offset first = leader.offsets().log_end;
  produce(leader, epoch, std::move(batch).finish(),
          [reply](Status status) { reply->set_value(std::move(status)); });
  ONCELOG_TRY(leader.wait(first, Isolation::kAcknowledged, kProduceTimeoutMs));
  return received;
}

void print_outcome(const char* letters, const Status& status) {
  std::printf("  %s: %s\n", letters, status.ok() ? "acknowledged" : "not acknowledged");
}

/// Prints the records that a consumer can read.
Status consume(const char* name, const Log& log) {
  const Offset start = log.offsets().log_start;
  oncelog::FetchBuffer buffer;
  ONCELOG_TRY_ASSIGN(const oncelog::FetchPage page, log.fetch({.offset = start}, buffer));
  std::vector<oncelog::Records> storage;
  ONCELOG_TRY_ASSIGN(const auto records, visible_records(page, start, page.isolation(), storage));
  std::printf("  %s from %lld: ", name, static_cast<long long>(start));
  for (const oncelog::VisibleRecord& visible : records)
    std::putchar(std::to_integer<char>(visible.record.value->front()));
  std::putchar('\n');
  return {};
}

Status run(Log& one, Log& two) {
  std::puts("one leads");
  ONCELOG_TRY(one.assign_leader_epoch(1));
  ONCELOG_TRY_ASSIGN(auto abc, send(one, 1, "abc"));
  ONCELOG_TRY(follow(two, one, 1));
  print_outcome("abc", abc.get());

  std::puts("two takes over before it has fetched de");
  ONCELOG_TRY_ASSIGN(auto de, send(one, 1, "de"));
  ONCELOG_TRY(two.assign_leader_epoch(2));
  ONCELOG_TRY_ASSIGN(auto xyz, send(two, 2, "xyz"));
  ONCELOG_TRY(follow(one, two, 2));
  print_outcome("de", de.get());
  print_outcome("xyz", xyz.get());
  ONCELOG_TRY(consume("one", one));

  std::puts("each leads without writing");
  ONCELOG_TRY(one.assign_leader_epoch(3));
  ONCELOG_TRY(follow(two, one, 3));
  ONCELOG_TRY(two.assign_leader_epoch(4));
  ONCELOG_TRY(follow(one, two, 4));

  std::puts("two is the only in-sync replica, and deletes half of a batch");
  ONCELOG_TRY_ASSIGN(auto klmn, send(two, 4, "klmn"));
  ONCELOG_TRY(two.set_high_watermark(two.offsets().acknowledged_end));
  print_outcome("klmn", klmn.get());
  ONCELOG_TRY(two.delete_records(8));
  ONCELOG_TRY(follow(one, two, 4));
  return consume("one", one);
}

Status open_and_run() {
  ONCELOG_TRY_ASSIGN(auto first, oncelog::Store::open(oncelog::broker_preset({"one"})));
  ONCELOG_TRY_ASSIGN(auto second, oncelog::Store::open(oncelog::broker_preset({"two"})));
  const oncelog::OpenLogOptions options{.visibility = oncelog::Visibility::kEmbedder};
  ONCELOG_TRY_ASSIGN(const auto one, first->open_log_with({"orders", 0}, options));
  ONCELOG_TRY_ASSIGN(const auto two, second->open_log_with({"orders", 0}, options));
  ONCELOG_TRY(one->resign_leadership());
  ONCELOG_TRY(two->resign_leadership());
  // Close also after an error: that runs the callbacks, which refer to the logs.
  for (const Status& status : {run(*one, *two), first->close(), second->close()})
    ONCELOG_TRY(status);
  return {};
}

}  // namespace

int main() {
  const Status status = open_and_run();
  if (!status.ok()) std::fprintf(stderr, "%s\n", to_string(status.error()).c_str());
  return status.ok() ? 0 : 1;
}
