// A log that is created but cannot be opened stays on the disk, and each later start then needs a
// descriptor for it too. A topic that cannot fit is therefore refused before it is created.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "oncelog/store.h"

#include "txn/store/log_registry.h"

namespace oncelog {

class DescriptorCheck {
 public:
  /// The logs that are about to be opened, apart from internal ones.
  struct Planned {
    std::size_t existing = 0;
    std::size_t created = 0;
    bool opens_backend = false;  ///< which goes on to open both internal topics
    bool has_journal = false;
    std::size_t threads = 1;             ///< that open logs at the next start
    std::vector<std::string> data_dirs;  ///< all that have not failed; at least one
  };

  DescriptorCheck(FileSystem& files, const LogRegistry& registry, const Planned& planned);

  /// Counts the topic's new logs if they fit. Errors: kIo with EMFILE.
  Status add(const std::string& topic, std::size_t logs);

 private:
  const std::size_t limit_;
  std::size_t needed_ = 0;
};

}  // namespace oncelog
