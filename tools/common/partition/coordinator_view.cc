// Decides whether open transactions are running or hanging, also while a broker writes.
#include "tools/common/partition/coordinator_view.h"

#include <algorithm>

#include "tools/common/cli.h"
#include "tools/common/metadata/cluster_metadata.h"
#include "tools/common/metadata/member_marker.h"

namespace oncelog::tools {

void CoordinatorView::load() {
  auto read = read_transaction_log(files_, data_dirs_);
  log_.emplace();
  if (read.ok()) {
    *log_ = std::move(*read);
  } else {
    log_->errors.push_back(read.error());
  }
  if (exit_code_ == kExitFine) {
    for (const Error& error : log_->errors)
      exit_code_ = std::max(exit_code_, fail(error));
  }
  if (log_->partitions.empty() || !log_->errors.empty()) return;
  // The metadata log has the true partition count, which the directories only suggest.
  for (const std::string& data_dir : data_dirs_) {
    const auto cluster = read_cluster_metadata(files_, data_dir);
    if (!cluster.ok() || !*cluster) continue;
    const auto topic = (*cluster)->topics.find("__transaction_state");
    if (topic != (*cluster)->topics.end())
      log_->complete = topic->second.partitions.size() == log_->partitions.size();
  }
}

std::vector<TxnDiagnosis> CoordinatorView::look_up(const TopicPartition& name,
                                                   const LsoExplanation& lso) const {
  std::vector<TxnDiagnosis> out(lso.open.size());
  for (std::size_t i = 0; i < out.size(); ++i) {
    const OpenTxnDetails& txn = lso.open[i];
    out[i].status = log_->status_of(name, txn.producer_id, txn.producer_epoch);
    if (const TransactionLogEntry* entry = log_->find(txn.producer_id)) out[i].entry = *entry;
  }
  return out;
}

std::vector<TxnDiagnosis> CoordinatorView::diagnose(const PartitionDirectory& partition,
                                                    const LsoExplanation& lso) {
  if (lso.open.empty() || !partition.name) return std::vector<TxnDiagnosis>(lso.open.size());
  const bool cached = log_.has_value();
  if (!cached) load();
  std::vector<TxnDiagnosis> out = look_up(*partition.name, lso);
  const auto any_hanging = [&] {
    return std::ranges::count(out, OpenTxnStatus::kHanging, &TxnDiagnosis::status) > 0;
  };
  if (!partition.in_use) {
    for (std::size_t i = 0; i < out.size(); ++i) {
      const ProducerIdentity writer{lso.open[i].producer_id, lso.open[i].producer_epoch};
      const std::optional<TransactionLogEntry>& entry = out[i].entry;
      out[i].is_interrupted = entry && std::ranges::count(entry->interrupted, writer) > 0 &&
                              !is_member_directory(files_, partition.data_dir);
    }
    return out;
  }
  // With a running broker, the transaction must be open before and after the coordinator is read.
  if (cached && any_hanging()) {
    load();
    out = look_up(*partition.name, lso);
  }
  if (!any_hanging()) return out;
  const auto now = PartitionInspector::open(files_, partition.path, options_);
  const auto still_open = now.ok() ? now->open_transactions() : std::vector<OpenTxnInfo>();
  for (std::size_t i = 0; i < out.size(); ++i) {
    const bool ended =
        std::ranges::count(still_open, lso.open[i].first_offset, &OpenTxnInfo::first_offset) == 0;
    if (ended && out[i].status == OpenTxnStatus::kHanging)
      out[i].status = now.ok() ? OpenTxnStatus::kRunning : OpenTxnStatus::kUnknown;
  }
  return out;
}

}  // namespace oncelog::tools
