// The page that shows a partition: one file, with its data and the script that draws it.
#pragma once

#include <string>

#include "oncelog/inspect.h"
#include "oncelog/types.h"
#include "oncelog/verify.h"

#include "tools/view/picture.h"

namespace oncelog::tools {

struct ViewFacts {
  const PartitionInspector& loaded;
  const VerifyReport& verified;
  const LsoExplanation& lso;
  TimestampMs now_ms = 0;
};

std::string view_page(const Picture& picture, const ViewFacts& facts);

}  // namespace oncelog::tools
