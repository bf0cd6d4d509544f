// A new fault replaces the current one.
#include "tools/torture/cluster/bucket_faults.h"

namespace oncelog::tools::broker::simulation {

BucketFaults::BucketFaults(RunContext& run, SimBucket& bucket) : run_(run), bucket_(bucket) {
  bucket_.on_request([this](const BucketRequest& request) { return choose(request); });
}

std::vector<ClusterFaults::Kind> BucketFaults::kinds() {
  return {{"bucket_outage", 3, [this] { return inject(BucketFault::kOutage, 100); }},
          {"bucket_looks_empty", 2, [this] { return inject(BucketFault::kIgnored, 100); }},
          {"bucket_lost_replies", 3, [this] { return inject(BucketFault::kLostReply, 25); }},
          {"bucket_late_writes", 3, [this] { return inject(BucketFault::kLateWrite, 25); }},
          {"bucket_wrong_bytes", 3, [this] { return inject(BucketFault::kWrongBytes, 40); }}};
}

bool BucketFaults::inject(BucketFault fault, std::uint32_t percent) {
  fault_ = fault;
  percent_ = percent;
  end_ms_ = run_.cluster().elapsed_ms() + run_.between(200, 2500);
  return true;
}

void BucketFaults::begin_outage() {
  inject(BucketFault::kOutage, 100);
  end_ms_ = INT64_MAX;
}

void BucketFaults::refuse_manifest_writes(const TopicPartition& name, std::int64_t ms) {
  refused_prefix_ = to_string(name) + '/';
  refusal_end_ms_ = run_.cluster().elapsed_ms() + ms;
}

BucketFault BucketFaults::choose(const BucketRequest& request) {
  if (run_.cluster().elapsed_ms() < refusal_end_ms_ && request.kind == BucketRequest::Kind::kPut &&
      request.key.starts_with(refused_prefix_) && request.key.ends_with("/manifest"))
    return BucketFault::kOutage;
  if (run_.cluster().elapsed_ms() >= end_ms_ || !run_.random().percent(percent_))
    return BucketFault::kNone;
  run_.note("bucket_requests_with_faults");
  if (fault_ == BucketFault::kLateWrite)
    run_.after(0, 1500, [this] { bucket_.deliver_late_writes(); });
  return fault_;
}

void BucketFaults::end() {
  end_ms_ = refusal_end_ms_ = 0;
  bucket_.deliver_late_writes();
}

}  // namespace oncelog::tools::broker::simulation
