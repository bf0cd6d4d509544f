// The header line, and events until the first that is not whole.
#include "tools/torture/power/ack_record.h"

#include <charconv>
#include <optional>
#include <span>

namespace oncelog::torture {
namespace {

constexpr std::string_view kMagic = "oncelog torture power 1 seed ";

Error no_record(std::string what) {
  return make_error(ErrorCode::kInvalidArgument, std::move(what));
}

}  // namespace

std::string ack_header(std::uint64_t seed) {
  std::string out = std::string(kMagic) + std::to_string(seed);
  out.resize(kAckHeaderBytes - 1, ' ');
  return out + '\n';
}

Result<AckRecord> parse_ack_record(std::string_view bytes) {
  if (bytes.empty()) return no_record("nothing was recorded: the file is empty");
  if (bytes.substr(0, kMagic.size()) != kMagic.substr(0, bytes.size()))
    return no_record("the file was not written by `torture power --write`");
  if (bytes.size() < kAckHeaderBytes)
    return no_record("the file ends within its first line: the writer had not started");
  AckRecord record;
  const std::string_view number = bytes.substr(kMagic.size(), kAckHeaderBytes - kMagic.size());
  const auto [end, error] =
      std::from_chars(number.data(), number.data() + number.size(), record.seed);
  if (error != std::errc() || *end != ' ') return no_record("the file's first line has no seed");
  const auto all = std::as_bytes(std::span(bytes));
  std::size_t at = kAckHeaderBytes;
  while (const std::optional<Event> event = decode(all.subspan(at))) {
    record.events.push_back(*event);
    at += kEventBytes;
  }
  record.ignored_bytes = bytes.size() - at;
  return record;
}

}  // namespace oncelog::torture
