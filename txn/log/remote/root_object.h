// A small object that describes a whole bucket, and has the format of a state file.
//
// THREADS  any thread; calls block. All errors are those of `request_failure`.
#pragma once

#include <optional>
#include <stop_token>
#include <string>

#include "oncelog/state_file.h"

#include "txn/log/remote/bucket.h"

namespace oncelog {

struct RootObject {
  struct Contents {
    std::string version;               ///< empty if the object is missing
    std::optional<std::string> lines;  ///< none if it is missing or invalid
  };

  Result<Contents> read() const;
  /// A single conditional write, whose result may be wrong.
  Status write(const Contents& before, const std::string& lines) const;
  /// Succeeds if this write or a concurrent one has replaced `before`, and returns the result.
  Result<Contents> replace(const Contents& before, const std::string& lines) const;
  std::string url() const { return store.location() + '/' + std::string(format.name); }

  ObjectStore& store;
  RemoteCounters& counters;
  const StateFile& format;
  std::stop_token stop;
};

}  // namespace oncelog
