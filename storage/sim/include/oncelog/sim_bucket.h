// A bucket in memory, whose requests fail as a test decides.
//
// THREADS  thread-safe. A run on one thread is deterministic.
//
// STABILITY  preview
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/object_store.h"

namespace oncelog {

struct BucketRequest {
  enum class Kind : std::uint8_t { kGet, kPut, kList, kRemove };
  Kind kind = Kind::kGet;
  std::string key;  ///< or the prefix of a listing
};

enum class BucketFault : std::uint8_t {
  kNone,
  kOutage,      ///< the request fails without effect
  kLostReply,   ///< it takes effect, and fails; a read fails after half of its bytes
  kLateWrite,   ///< a put or remove fails, and takes effect in `SimBucket::deliver_late_writes`
  kWrongBytes,  ///< a read returns one wrong byte
  kIgnored,     ///< a put or remove succeeds without effect; a read or listing finds nothing
  kHang,        ///< it blocks until it is stopped, which needs another thread
};

class SimBucket final : public ObjectStore {
 public:
  /// A listing returns at most `list_entries_max` objects.
  explicit SimBucket(std::size_t list_entries_max = 1000) : list_entries_max_(list_entries_max) {}

  /// Sets a hook that chooses the fault of each request. It may use this bucket.
  void on_request(std::function<BucketFault(const BucketRequest&)> hook);
  /// Applies the delayed writes whose conditions hold now.
  void deliver_late_writes();
  std::uint64_t request_count() const;

  // These are not requests, and have no faults.
  std::vector<std::string> keys() const;
  std::optional<std::vector<std::byte>> read(const std::string& key) const;
  /// Without `bytes`, removes the object.
  void write(const std::string& key, std::optional<std::vector<std::byte>> bytes);

  Status put(const std::string& key, const ObjectSource& source, const PutCondition& condition,
             const std::stop_token& stop) override;
  Result<std::string> get(const std::string& key, const ObjectRange& range, const ObjectSink& sink,
                          const std::stop_token& stop) override;
  Result<ObjectList> list(const std::string& prefix, const std::string& start_after,
                          const std::stop_token& stop) override;
  Status remove(const std::string& key, const std::stop_token& stop) override;
  std::string location() const override { return "sim://bucket"; }

 private:
  struct Object {
    std::vector<std::byte> bytes;
    std::string version;
  };
  struct Write {
    std::string key;
    std::optional<std::vector<std::byte>> bytes;
    PutCondition condition = {};
  };

  Result<BucketFault> begin(const BucketRequest& request, const std::stop_token& stop);
  Status submit(Write write, BucketFault fault);
  Status apply(Write write);

  const std::size_t list_entries_max_;
  mutable std::mutex mutex_;  // guards the members below
  std::function<BucketFault(const BucketRequest&)> hook_;
  std::map<std::string, Object> objects_;
  std::vector<Write> late_writes_;
  std::uint64_t requests_ = 0;
  std::uint64_t versions_ = 0;
};

}  // namespace oncelog
