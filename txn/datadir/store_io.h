// The Io through which a store and its logs reach their directories.
//
// It resolves relative data directories against the working directory in which the store was
// opened, so the store can report paths as they were given. It also fences the store off before the
// directory locks are released, because Log handles and their tasks can outlive the store.
//
// THREADS  any thread.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/forwarding_io.h"
#include "oncelog/io.h"
#include "oncelog/result.h"

#include "txn/datadir/call_gate.h"

namespace oncelog {

class StoreIo final : public ForwardingIo {
 public:
  /// Fails if one of `data_dirs` is relative and the working directory cannot be determined.
  static Result<std::shared_ptr<StoreIo>> create(std::shared_ptr<Io> inner,
                                                 const std::vector<std::string>& data_dirs);
  /// `prefix` is prepended to relative paths in `data_dirs`.
  StoreIo(std::shared_ptr<Io> inner, std::string prefix, std::vector<std::string> data_dirs);

  /// Waits for running calls that modify a directory or open a file for writing. Later ones fail
  /// with kNotOpen. Reads, and files that are already open, are not affected.
  void fence() { modifications_.close(); }

  /// Closes some cached files, or returns false if there are none.
  using Evict = std::function<bool()>;
  /// A call that fails with EMFILE or ENFILE is repeated while `evict` returns true. Returns the
  /// function that it replaces. REQUIRES: no other thread uses this object meanwhile.
  Evict on_descriptor_shortage(Evict evict) { return std::exchange(evict_, std::move(evict)); }
  /// The Io that the store was given, whose calls evict nothing.
  Io& underlying() { return base(); }

  FileSystem& files() override { return *files_; }

 private:
  CallGate modifications_;
  Evict evict_;
  const std::unique_ptr<FileSystem> files_;
};

}  // namespace oncelog
