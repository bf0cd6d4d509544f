// The interface to a bucket, in which tiered logs keep their history.
//
// STABILITY  preview
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <stop_token>
#include <string>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/result.h"

namespace oncelog {

/// The contents of an object that is being written.
struct ObjectSource {
  /// Borrows `bytes`.
  static ObjectSource of(std::span<const std::byte> bytes);

  std::int64_t size = 0;
  std::uint32_t crc32c = 0;  ///< of the whole object
  /// Returns the consecutive chunks 0, 1, ..., and an empty one after the last. A chunk is valid
  /// until the next call, and can be requested again.
  std::function<Result<std::span<const std::byte>>(std::size_t index)> chunk;
};

struct PutCondition {
  enum class Kind : std::uint8_t { kNone, kAbsent, kVersion };
  Kind kind = Kind::kNone;
  std::string version = {};  ///< for kVersion: a result of `ObjectStore::get`
};

struct ObjectRange {
  std::int64_t position = 0;
  std::int64_t bytes = -1;  ///< at least 1; -1 with position 0: the whole object
};

/// Receives the bytes of a range in order. An error ends the transfer.
using ObjectSink = std::function<Status(std::span<const std::byte>)>;

struct ObjectEntry {
  std::string key;
  std::int64_t size = 0;
};

struct ObjectList {
  /// Keys that are equal up to their last `/` are in bytewise order. Others have any fixed order.
  std::vector<ObjectEntry> entries;
  bool is_truncated = false;  ///< more follow the last entry
};

/// A flat set of objects that are written atomically, with consistent reads and listings. Keys
/// consist of letters, digits and `._-/`.
///
/// Each call blocks, must end in bounded time, and must return promptly once `stop` is requested.
/// The library repeats failed calls. It treats every error that is not listed as an outage.
///
/// THREADS  thread-safe.
class ObjectStore {
 public:
  ObjectStore() = default;
  ObjectStore(const ObjectStore&) = delete;
  ObjectStore& operator=(const ObjectStore&) = delete;
  virtual ~ObjectStore() = default;

  /// Stores an object durably. After an error, the write may have happened, or may happen later.
  ///
  /// Errors:
  /// - kAlreadyExists: the condition does not hold.
  virtual Status put(const std::string& key, const ObjectSource& source,
                     const PutCondition& condition, const std::stop_token& stop) = 0;
  /// Passes the part of `range` that exists to `sink`. After reading a whole object, returns its
  /// version, which is not empty.
  ///
  /// Errors:
  /// - kNotFound: the bucket exists, and has no such object.
  virtual Result<std::string> get(const std::string& key, const ObjectRange& range,
                                  const ObjectSink& sink, const std::stop_token& stop) = 0;
  /// Returns the first objects whose keys begin with `prefix` and sort after `start_after`.
  virtual Result<ObjectList> list(const std::string& prefix, const std::string& start_after,
                                  const std::stop_token& stop) = 0;
  /// Succeeds also if there is no such object.
  virtual Status remove(const std::string& key, const std::stop_token& stop) = 0;
  /// The URL, for messages. It has no credentials and no trailing slash.
  virtual std::string location() const = 0;
  /// As `remove` for each key, of which there are 1 to `kRemovedKeysMax`. After an error, any of
  /// the objects may remain. Override it if the bucket can delete many objects with one request.
  virtual Status remove_many(std::span<const std::string> keys, const std::stop_token& stop) {
    for (const std::string& key : keys) {
      if (Status removed = remove(key, stop); !removed.ok()) return removed;
    }
    return {};
  }

  static constexpr std::size_t kRemovedKeysMax = 1000;
};

/// A bucket in a directory, such as one on a larger disk or a network file system. Several
/// processes may share it. Calls fail while the directory does not exist. It reserves some space
/// for conditional writes, so that retention can free a full disk.
///
/// Errors:
/// - kInvalidArgument: `directory` is not an absolute path.
/// - Those of `make_system_io`, if `io` is null.
Result<std::shared_ptr<ObjectStore>> make_file_object_store(const std::string& directory,
                                                            std::shared_ptr<Io> io = nullptr);

}  // namespace oncelog
