// Committed offsets of consumer groups.
#pragma once

#include <map>
#include <string>

#include "oncelog/types.h"

namespace oncelog::tools::migrate {

struct GroupOffset {
  Offset offset = 0;
  std::string metadata;
  friend bool operator==(const GroupOffset&, const GroupOffset&) = default;
};
using GroupOffsets = std::map<TopicPartition, GroupOffset>;
using Groups = std::map<std::string, GroupOffsets>;

}  // namespace oncelog::tools::migrate
