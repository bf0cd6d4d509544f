// Joins the open transactions of partitions with the coordinator's records on disk.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/inspect.h"
#include "oncelog/transaction_log.h"

namespace oncelog::tools {

struct TxnDiagnosis {
  OpenTxnStatus status = OpenTxnStatus::kUnknown;
  std::optional<TransactionLogEntry> entry = {};
  bool is_interrupted = false;  ///< its `Producer` has stopped, and `recover` would abort it
};

/// Reads __transaction_state when it is first needed, and prints read errors to stderr.
class CoordinatorView {
 public:
  /// `data_dirs` are those of one broker. `options` apply if a partition must be loaded again.
  CoordinatorView(FileSystem& files, std::vector<std::string> data_dirs,
                  const InspectOptions& options = {})
      : files_(files), data_dirs_(std::move(data_dirs)), options_(options) {}

  /// One element for each of `lso.open`.
  std::vector<TxnDiagnosis> diagnose(const PartitionDirectory& partition,
                                     const LsoExplanation& lso);
  /// The exit code of the errors printed so far.
  int exit_code() const { return exit_code_; }

 private:
  void load();
  std::vector<TxnDiagnosis> look_up(const TopicPartition& name, const LsoExplanation& lso) const;

  FileSystem& files_;
  std::vector<std::string> data_dirs_;
  InspectOptions options_;
  std::optional<TransactionLogContents> log_;
  int exit_code_ = 0;
};

}  // namespace oncelog::tools
