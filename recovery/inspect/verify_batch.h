// Builds a VerifyReport: checks single batches beyond their CRC, and limits the findings.
#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "oncelog/record_batch.h"
#include "oncelog/verify.h"

#include "storage/segment/segment_scanner.h"

namespace oncelog {

/// Borrows the report and the options.
class VerifyRecorder {
 public:
  VerifyRecorder(VerifyReport& report, const VerifyOptions& options)
      : report_(report), options_(options) {}

  void add(VerifyFinding finding);
  /// Checks the header and the records of a batch with a valid CRC, and counts it.
  void check_batch(const std::string& file, const ScannedBatch& batch);
  /// Reports each data record from offset `from` that `check` rejects.
  void check_contents(const std::string& file, const ScannedBatch& batch, Offset from,
                      const std::function<Status(const RecordView&)>& check);

 private:
  VerifyReport& report_;
  const VerifyOptions& options_;
  std::size_t errors_listed_ = 0;
  std::size_t notes_listed_ = 0;
};

}  // namespace oncelog
