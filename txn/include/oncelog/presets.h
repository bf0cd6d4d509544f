// Options for common kinds of programs. Change any field of the result before passing it on.
//
// STABILITY  stable
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "oncelog/store.h"

namespace oncelog {

/// The store options for a broker, or any program with many busy logs: the defaults with the
/// shared journal.
inline StoreOptions broker_preset(std::vector<std::string> data_dirs) {
  StoreOptions options;
  options.data_dirs = std::move(data_dirs);
  options.commit = CommitStrategy::kSharedJournal;
  return options;
}

/// The store options of `Backend::open_at`: the shared journal, and a listener that prints warnings
/// and errors to standard error.
StoreOptions application_preset(std::string path);

}  // namespace oncelog
