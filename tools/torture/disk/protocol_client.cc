// The asking side of the protocol.
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <utility>

#include "storage/io/os_error.h"
#include "tools/torture/disk/packet.h"
#include "tools/torture/disk/protocol.h"

namespace oncelog::torture::disk {
namespace {

std::uint64_t number_of(Which which) {
  return which == Which::kLive ? 0 : 1;
}

/// Two texts in one payload; `first` says where the second begins.
Message with_texts(Request request, const std::string& first, const std::string& second) {
  Message message{{request, 0, first.size(), 0, 0}, {}};
  message.add(first);
  message.add(second);
  return message;
}

Message with_cut(Request request, const Cut& cut) {
  const std::uint64_t mode = static_cast<std::uint64_t>(cut.mode);
  return {{request, 0, cut.at, cut.seed, mode | cut.sector_bytes << kSectorShift}, {}};
}

Error gone() {
  return make_error(ErrorCode::kIo, "the disk server process exited");
}

}  // namespace

Result<std::pair<UniqueFd, UniqueFd>> make_channel() {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return os_error(errno, "cannot create a socket pair", {});
  // A packet of the largest size must fit.
  const int bytes = 4 * static_cast<int>(kPacketPayloadMax);
  for (const int end : ends)
    ::setsockopt(end, SOL_SOCKET, SO_SNDBUF, &bytes, sizeof bytes);
  return std::pair(UniqueFd(ends[0]), UniqueFd(ends[1]));
}

struct DiskClient::Packet {
  Message message;
};

Result<DiskClient::Packet> DiskClient::ask(const Packet& request) {
  if (!send_message(channel_.get(), request.message)) return gone();
  return receive();
}

Result<DiskClient::Packet> DiskClient::receive() {
  std::vector<std::byte> buffer;
  auto answer = receive_message(channel_.get(), buffer);
  if (!answer) return gone();
  if (answer->fixed.failed != 0) return make_error(ErrorCode::kIo, answer->payload_text());
  return Packet{*std::move(answer)};
}

Status DiskClient::command(const Packet& request) {
  return ask(request).status();
}

Status DiskClient::start_anew(std::uint64_t size_bytes, std::size_t sector_bytes) {
  return command({{{Request::kStartAnew, 0, size_bytes, sector_bytes, 0}, {}}});
}

Status DiskClient::record() {
  return command({{{Request::kRecord, 0, 0, 0, 0}, {}}});
}

Status DiskClient::record_with_output(int file) {
  const Message request{{Request::kRecordWithOutput, 0, 0, 0, 0}, {}};
  if (!send_message(channel_.get(), request) || !send_descriptor(channel_.get(), file))
    return gone();
  return receive().status();
}

Status DiskClient::stop() {
  return command({{{Request::kStop, 0, 0, 0, 0}, {}}});
}

Status DiskClient::mark(Which which, std::span<const std::byte> bytes) {
  return command({{{Request::kMark, 0, 0, 0, number_of(which)}, {bytes.begin(), bytes.end()}}});
}

Status DiskClient::crash(const Cut& cut) {
  return command({with_cut(Request::kCrash, cut)});
}

Status DiskClient::crash_into(const Cut& cut, int file) {
  const Message request = with_cut(Request::kCrashInto, cut);
  if (!send_message(channel_.get(), request) || !send_descriptor(channel_.get(), file))
    return gone();
  return receive().status();
}

Status DiskClient::crash_again(const Cut& cut) {
  return command({with_cut(Request::kCrashAgain, cut)});
}

Status DiskClient::crash_again_otherwise(const Cut& cut) {
  return command({with_cut(Request::kCrashAgainOtherwise, cut)});
}

Result<std::size_t> DiskClient::log_size(Which which) {
  ONCELOG_TRY_ASSIGN(const Packet answer,
                     ask({{{Request::kLogSize, 0, 0, 0, number_of(which)}, {}}}));
  return static_cast<std::size_t>(answer.message.fixed.first);
}

Result<LogOutline> DiskClient::outline(Which which) {
  LogOutline out;
  while (true) {
    ONCELOG_TRY_ASSIGN(
        const Packet answer,
        ask({{{Request::kOutline, 0, out.entries.size(), 0, number_of(which)}, {}}}));
    const Message& message = answer.message;
    if (message.fixed.first == 0) return out;
    std::size_t at = 0;
    for (std::uint64_t i = 0; i < message.fixed.first; ++i) {
      LogOutline::Entry entry;
      entry.kind = static_cast<BlockLog::Entry::Kind>(message.payload.at(at++));
      std::uint32_t count = 0;
      for (std::uint32_t shift = 0; shift < 32; shift += 8)
        count |= std::to_integer<std::uint32_t>(message.payload.at(at++)) << shift;
      if (entry.kind == BlockLog::Entry::Kind::kMark) {
        const auto from = message.payload.begin() + static_cast<std::ptrdiff_t>(at);
        entry.mark.assign(from, from + count);
        at += count;
      } else {
        entry.bytes = count;
      }
      out.entries.push_back(std::move(entry));
    }
  }
}

Status DiskClient::save(const std::string& path, const std::string& note) {
  return command({with_texts(Request::kSave, path, note)});
}

Result<std::string> DiskClient::load(const std::string& path) {
  ONCELOG_TRY_ASSIGN(const Packet answer, ask({with_texts(Request::kLoad, path, {})}));
  return answer.message.payload_text();
}

Status DiskClient::save_when_orphaned(const std::string& path, const std::string& note) {
  return command({with_texts(Request::kSaveWhenOrphaned, path, note)});
}

Status DiskClient::done() {
  return command({{{Request::kDone, 0, 0, 0, 0}, {}}});
}

}  // namespace oncelog::torture::disk
