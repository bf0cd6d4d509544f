// The page that shows a partition: one file, with its data and the script that draws it.
#pragma once

#include <string>
#include <vector>

#include "oncelog/inspect.h"
#include "oncelog/types.h"
#include "oncelog/verify.h"

#include "tools/cli/view/picture.h"
#include "tools/common/partition/coordinator_view.h"
#include "tools/common/partition/remote_part.h"

namespace oncelog::tools {

struct ViewFacts {
  const PartitionInspector& loaded;
  const VerifyReport& verified;
  const LsoExplanation& lso;
  TimestampMs now_ms = 0;
  std::vector<TxnDiagnosis> diagnoses;  ///< one for each of `lso.open`
  RemotePart remote;
};

std::string view_page(const Picture& picture, const ViewFacts& facts);

}  // namespace oncelog::tools
