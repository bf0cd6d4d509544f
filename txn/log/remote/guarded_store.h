// The only path on which a store's logs and deletions reach the bucket.
//
// THREADS  thread-safe.
#pragma once

#include <span>
#include <stop_token>
#include <string>

#include "oncelog/object_store.h"

#include "txn/log/remote/bucket_run.h"

namespace oncelog {

/// Passes reads on, and changes only if the run allows them.
class GuardedStore final : public ObjectStore {
 public:
  /// Borrows its arguments.
  GuardedStore(ObjectStore& inner, BucketRun& run) : inner_(inner), run_(run) {}

  Status put(const std::string& key, const ObjectSource& source, const PutCondition& condition,
             const std::stop_token& stop) override {
    ONCELOG_TRY(run_.admit_change());
    return inner_.put(key, source, condition, stop);
  }
  Status remove(const std::string& key, const std::stop_token& stop) override {
    ONCELOG_TRY(run_.admit_change());
    return inner_.remove(key, stop);
  }
  Status remove_many(std::span<const std::string> keys, const std::stop_token& stop) override {
    ONCELOG_TRY(run_.admit_change());
    return inner_.remove_many(keys, stop);
  }
  Result<std::string> get(const std::string& key, const ObjectRange& range, const ObjectSink& sink,
                          const std::stop_token& stop) override {
    return inner_.get(key, range, sink, stop);
  }
  Result<ObjectList> list(const std::string& prefix, const std::string& start_after,
                          const std::stop_token& stop) override {
    return inner_.list(prefix, start_after, stop);
  }
  std::string location() const override { return inner_.location(); }

 private:
  ObjectStore& inner_;
  BucketRun& run_;
};

}  // namespace oncelog
