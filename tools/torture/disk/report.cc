// Reports as packets, and crash states in words.
#include "tools/torture/disk/report.h"

#include <sys/socket.h>

#include <cerrno>
#include <span>
#include <sstream>
#include <string_view>
#include <type_traits>
#include <utility>

#include "tools/torture/check/packed.h"

namespace oncelog::torture::disk {
namespace {

constexpr std::size_t kReportBytesMax = std::size_t{64} * 1024;
constexpr std::size_t kTextBytesMax = 4000;  // each

static_assert(std::is_trivially_copyable_v<Counts>);

std::string_view limited(std::string_view text) {
  return text.substr(0, kTextBytesMax);
}

}  // namespace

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
  for (std::size_t mode = 0; mode < kCutModes; ++mode)
    by_mode[mode] += other.by_mode[mode];
}

bool send_report(int channel, const Report& report) {
  PackWriter writer;
  writer.value(report.file_system);
  writer.value(report.counts);
  writer.text(limited(report.trouble));
  writer.value(report.at_seed);
  writer.text(limited(report.at_state));
  writer.value(report.cell.has_value());
  if (report.cell) {
    writer.value(report.cell->file_system);
    writer.value(report.cell->number);
    writer.text(limited(report.cell->outcome));
    writer.value(report.cell->writes);
    writer.value(report.cell->flushes);
  }
  writer.value(report.failure.has_value());
  if (report.failure) {
    writer.value(report.failure->file_system);
    writer.value(report.failure->seed);
    for (const std::string* text : {&report.failure->state, &report.failure->invariant,
                                    &report.failure->what, &report.failure->saved})
      writer.text(limited(*text));
  }
  const std::vector<std::byte> bytes = writer.take();
  ssize_t sent = 0;
  do {
    sent = ::send(channel, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  } while (sent < 0 && errno == EINTR);
  return sent == static_cast<ssize_t>(bytes.size());
}

std::optional<Report> receive_report(int channel) {
  std::vector<std::byte> buffer(kReportBytesMax);
  ssize_t got = 0;
  do {
    got = ::recv(channel, buffer.data(), buffer.size(), 0);
  } while (got < 0 && errno == EINTR);
  if (got <= 0) return std::nullopt;
  PackReader reader(std::span<const std::byte>(buffer).first(static_cast<std::size_t>(got)));
  Report report;
  report.file_system = reader.value<FileSystemKind>();
  report.counts = reader.value<Counts>();
  report.trouble = reader.text();
  report.at_seed = reader.value<std::uint64_t>();
  report.at_state = reader.text();
  if (reader.value<bool>()) {
    TableCell& cell = report.cell.emplace();
    cell.file_system = reader.value<FileSystemKind>();
    cell.number = reader.value<std::uint32_t>();
    cell.outcome = reader.text();
    cell.writes = reader.value<std::uint32_t>();
    cell.flushes = reader.value<std::uint32_t>();
  }
  if (!reader.value<bool>()) return report;
  Failure& failure = report.failure.emplace();
  failure.file_system = reader.value<FileSystemKind>();
  failure.seed = reader.value<std::uint64_t>();
  for (std::string* text : {&failure.state, &failure.invariant, &failure.what, &failure.saved})
    *text = reader.text();
  return report;
}

std::string describe(const Cut& cut) {
  std::string text = "at " + std::to_string(cut.at) + ' ' + std::string(to_string(cut.mode)) + ' ' +
                     std::to_string(cut.seed);
  if (cut.sector_bytes != 0) text += " sectors " + std::to_string(cut.sector_bytes);
  return text;
}

std::optional<std::vector<Cut>> parse_cuts(const std::string& text) {
  std::vector<Cut> cuts;
  std::istringstream in(text);
  std::string word;
  std::string mode;
  while (in >> word) {
    if (word == "then" && !cuts.empty() && !(in >> word)) return std::nullopt;
    Cut cut;
    if (word != "at" || !(in >> cut.at >> mode >> cut.seed)) return std::nullopt;
    const auto known = cut_mode_of(mode);
    if (!known) return std::nullopt;
    cut.mode = *known;
    cuts.push_back(cut);
    if (in.peek() == ' ' && !(in >> word >> cuts.back().sector_bytes && word == "sectors"))
      return std::nullopt;
    if (in.peek() == ',') in.get();
  }
  if (cuts.empty()) return std::nullopt;
  return cuts;
}

}  // namespace oncelog::torture::disk
