// Sums of counts, and the names of crash states.
#include "tools/torture/disk/report.h"

#include <sstream>
#include <utility>

namespace oncelog::torture::disk {
void Counts::add(const Counts& other) {
  rounds += other.rounds;
  states += other.states;
  in_recovery += other.in_recovery;
  recoveries += other.recoveries;
  unmountable += other.unmountable;
  torn_unmountable += other.torn_unmountable;
  acked_checked += other.acked_checked;
  txn_states += other.txn_states;
  journal_states += other.journal_states;
  txn_journal_states += other.txn_journal_states;
  violated += other.violated;
  violations += other.violations;
  writes += other.writes;
  flushes += other.flushes;
  checks.add(other.checks);
  for (std::size_t mode = 0; mode < kPowerLossModes; ++mode)
    by_mode[mode] += other.by_mode[mode];
}

std::string describe(const PowerLoss& loss) {
  std::string text = "at " + std::to_string(loss.at) + ' ' + std::string(to_string(loss.mode)) +
                     ' ' + std::to_string(loss.seed);
  if (loss.sector_bytes != 0) text += " sectors " + std::to_string(loss.sector_bytes);
  return text;
}

std::optional<std::vector<PowerLoss>> parse_power_losses(const std::string& text) {
  std::vector<PowerLoss> losses;
  std::istringstream in(text);
  std::string word;
  std::string mode;
  while (in >> word) {
    if (word == "then" && !losses.empty() && !(in >> word)) return std::nullopt;
    PowerLoss loss;
    if (word != "at" || !(in >> loss.at >> mode >> loss.seed)) return std::nullopt;
    const auto known = power_loss_mode_of(mode);
    if (!known) return std::nullopt;
    loss.mode = *known;
    losses.push_back(loss);
    if (in.peek() == ' ' && !(in >> word >> losses.back().sector_bytes && word == "sectors"))
      return std::nullopt;
    if (in.peek() == ',') in.get();
  }
  if (losses.empty()) return std::nullopt;
  return losses;
}

}  // namespace oncelog::torture::disk
