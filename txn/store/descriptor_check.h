// A log that is created but cannot be opened stays on the disk, and each later start then needs a
// descriptor for it too. A topic that cannot fit is therefore refused before it is created.
#pragma once

#include <cstddef>
#include <string>

#include "oncelog/store.h"

#include "txn/store/log_registry.h"

namespace oncelog {

class DescriptorCheck {
 public:
  /// `existing` further logs are about to be opened.
  DescriptorCheck(FileSystem& files, const LogRegistry& registry, std::size_t existing);

  /// Counts the topic's new logs if they fit. Errors: kIo with EMFILE.
  Status add(const std::string& topic, std::size_t logs);

 private:
  const std::size_t limit_;
  std::size_t needed_ = 0;
};

}  // namespace oncelog
