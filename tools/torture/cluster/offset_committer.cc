// Alternates OffsetCommit and OffsetFetch, with pauses in which the coordinator can change.
#include "tools/torture/cluster/offset_committer.h"

#include "tools/broker/protocol/messages/group_offsets.h"

namespace oncelog::tools::broker::simulation {
namespace {

constexpr const char* kPlainGroup = "plain";

}  // namespace

OffsetCommitter::OffsetCommitter(RunContext& run) : run_(run), client_(run, "offset committer") {
  commit();
}

void OffsetCommitter::commit() {
  const Offset offset = committed_ + 1;
  OffsetCommitRequest request;
  request.group = kPlainGroup;
  request.topics = {{kEventsTopic, {{0, offset, kNoLeaderEpoch, ""}}}};
  client_.call<OffsetCommitResponse>(
      {group_route(kPlainGroup), api::kOffsetCommit, 8}, request, sole_error<OffsetCommitResponse>,
      [this, offset, failures = client_.wire().failures()](KafkaError error,
                                                           const OffsetCommitResponse&) {
        client_.check_error(api::kOffsetCommit, error, false);
        run_.trace().line("{}: committed {}", client_.name(), offset);
        run_.note("offsets_committed");
        if (client_.wire().failures() != failures) in_doubt_.insert(offset);
        committed_ = offset;
        run_.after(0, run_.is_calm() ? 0 : 600, [this] { read_back(); });
      });
}

void OffsetCommitter::read_back() {
  client_.fetch_offset(kPlainGroup, [this, is_last = run_.is_calm()](Offset offset) {
    run_.check(Invariant::kOffsetRegressed, offset == committed_ || in_doubt_.contains(offset),
               [&] {
                 return text("group {} has offset {} after {} was committed", kPlainGroup, offset,
                             committed_);
               });
    has_stopped_ = is_last;
    if (!is_last) commit();
  });
}

std::string OffsetCommitter::unfinished() {
  return has_stopped_ ? "" : text("the {} is stuck; {}", client_.name(), client_.last_error());
}

}  // namespace oncelog::tools::broker::simulation
