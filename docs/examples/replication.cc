// Two replicas of one log, each in a store of its own: they drift apart and agree again.
//
// What a replica protocol needs of the library, to copy from: batches with the leader's offsets and
// epochs, a high watermark from outside, the answer to a replica that has something else than its
// leader, the cut that follows, and a replica that the leader's log has left behind. Where this
// program calls `read_for_replica`, a broker sends a request. readme_test.cc runs it.
#include <algorithm>
#include <cstddef>
#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include <oncelog/store.h>

namespace {

using oncelog::LeaderEpoch;
using oncelog::Log;
using oncelog::Offset;

/// What a leader answers.
struct ReplicaPage {
  bool out_of_range = false;  ///< nothing of its log goes on there
  /// The replica's last epoch, or the one before it here, ended at this offset: what the replica
  /// has behind it is not in the leader's log. -1: it has nothing else.
  oncelog::LeaderEpochEnd diverging;
  std::vector<std::byte> batches;  ///< as they are stored
  LeaderEpoch leader_epoch = oncelog::kNoLeaderEpoch;
  Offset log_start = 0;
  Offset log_end = 0;
  Offset high_watermark = 0;
};

/// The leader's side: what follows `offset`, for a replica whose last batch is of `last_epoch`.
oncelog::Result<ReplicaPage> read_for_replica(const Log& leader, Offset offset,
                                              LeaderEpoch last_epoch) {
  const oncelog::LogOffsets offsets = leader.offsets();
  ReplicaPage page;
  page.leader_epoch = leader.leader_epoch();
  page.log_start = offsets.log_start;
  page.log_end = offsets.acknowledged_end;
  page.high_watermark = offsets.high_watermark;
  if (last_epoch != oncelog::kNoLeaderEpoch && offset >= offsets.log_start) {
    ONCELOG_TRY_ASSIGN(const oncelog::LeaderEpochEnd end, leader.end_offset_for_epoch(last_epoch));
    if (end.end_offset >= 0 && (end.epoch < last_epoch || end.end_offset < offset)) {
      page.diverging = end;
      return page;
    }
  }
  page.out_of_range = offset < offsets.log_start || offset > offsets.log_end;
  if (page.out_of_range) return page;
  oncelog::FetchBuffer buffer;
  ONCELOG_TRY_ASSIGN(
      const oncelog::FetchPage fetched,
      leader.fetch({.offset = offset, .isolation = oncelog::Isolation::kAcknowledged}, buffer));
  for (const oncelog::RecordBatchView& batch : fetched.batches())
    page.batches.insert(page.batches.end(), batch.bytes().begin(), batch.bytes().end());
  return page;
}

/// The replica's side: one question, and what follows from its answer.
oncelog::Status follow(Log& replica, const Log& leader) {
  const Offset end = replica.offsets().log_end;
  ONCELOG_TRY_ASSIGN(ReplicaPage page, read_for_replica(leader, end, replica.leader_epoch()));
  if (page.out_of_range) {
    return page.log_end < end ? replica.truncate(page.log_end)
                              : replica.truncate_fully(page.log_start);
  }
  if (page.diverging.end_offset >= 0) {
    // Up to there, or to where that epoch ended here, both have the same.
    ONCELOG_TRY_ASSIGN(const oncelog::LeaderEpochEnd own,
                       replica.end_offset_for_epoch(page.diverging.epoch));
    Offset common = std::min(end, page.diverging.end_offset);
    if (own.end_offset >= 0) common = std::min(common, own.end_offset);
    std::printf("  cut at %lld\n", static_cast<long long>(common));
    return replica.truncate(common);
  }
  if (!page.batches.empty()) {
    ONCELOG_TRY(replica.append(
        oncelog::Buffer(std::move(page.batches)),
        {.origin = oncelog::AppendOrigin::kReplica, .leader_epoch = page.leader_epoch}));
  }
  ONCELOG_TRY(replica.set_high_watermark(std::min(page.high_watermark, replica.offsets().log_end)));
  return {};
}

/// Until the replica has all, and once more for the high watermark that follows from it.
oncelog::Status catch_up(Log& replica, Log& leader) {
  do {
    ONCELOG_TRY(follow(replica, leader));
  } while (replica.offsets().log_end != leader.offsets().log_end ||
           replica.leader_epoch() != leader.leader_epoch());
  ONCELOG_TRY(leader.set_high_watermark(replica.offsets().log_end));
  return follow(replica, leader);
}

oncelog::Status write(Log& leader, const std::string& values) {
  for (const char value : values) {
    oncelog::RecordBatchBuilder batch;
    batch.add({.timestamp_ms = 1'700'000'000'000, .value = std::string(1, value)});
    ONCELOG_TRY(leader.append(std::move(batch).finish()));
  }
  return {};
}

oncelog::Status print(const char* name, const Log& log) {
  const oncelog::LogOffsets offsets = log.offsets();
  oncelog::FetchBuffer buffer;
  const oncelog::Isolation all = oncelog::Isolation::kLogEnd;
  ONCELOG_TRY_ASSIGN(const oncelog::FetchPage page,
                     log.fetch({.offset = offsets.log_start, .isolation = all}, buffer));
  std::vector<oncelog::Records> storage;
  ONCELOG_TRY_ASSIGN(const std::vector<oncelog::VisibleRecord> records,
                     visible_records(page, offsets.log_start, all, storage));
  std::printf("%s:", name);
  for (const oncelog::VisibleRecord& visible : records)
    std::printf(" %c", std::to_integer<char>(visible.record.value->front()));
  std::printf(", readers see up to %lld\n", static_cast<long long>(offsets.high_watermark));
  return {};
}

oncelog::Status run(Log& one, Log& two) {
  ONCELOG_TRY(one.assign_leader_epoch(1));
  ONCELOG_TRY(write(one, "abc"));
  ONCELOG_TRY(catch_up(two, one));
  ONCELOG_TRY(write(one, "de"));  // reaches nobody: the first one is cut off from the world
  ONCELOG_TRY(two.assign_leader_epoch(2));
  ONCELOG_TRY(write(two, "xyz"));
  ONCELOG_TRY(print("one", one));
  ONCELOG_TRY(print("two", two));

  std::printf("one comes back\n");
  ONCELOG_TRY(one.resign_leadership());
  ONCELOG_TRY(catch_up(one, two));
  ONCELOG_TRY(print("one", one));

  std::printf("two goes on alone, and deletes what one has not seen\n");
  ONCELOG_TRY(write(two, "1234"));
  ONCELOG_TRY(two.set_high_watermark(two.offsets().log_end));
  ONCELOG_TRY(two.delete_records(8));
  ONCELOG_TRY(catch_up(one, two));
  return print("one", one);
}

}  // namespace

int main() {
  auto first = oncelog::Store::open({.data_dirs = {"one"}});
  auto second = oncelog::Store::open({.data_dirs = {"two"}});
  if (!first.ok() || !second.ok()) return 2;
  oncelog::OpenLogOptions options;
  options.visibility = oncelog::Visibility::kEmbedder;  // readers see what all replicas have
  auto one = (*first)->open_log_with({"orders", 0}, options);
  auto two = (*second)->open_log_with({"orders", 0}, options);
  if (!one.ok() || !two.ok()) return 2;
  const oncelog::Status done = run(**one, **two);
  if (!done.ok()) std::printf("%s\n", to_string(done.error()).c_str());
  return done.ok() && (*first)->close().ok() && (*second)->close().ok() ? 0 : 1;
}
