// One message between a lane and its disks.
#pragma once

#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "storage/io/unique_fd.h"

namespace oncelog::torture::disk {

enum class Request : std::uint32_t {
  kStartAnew,
  kRecord,
  kRecordWithOutput,  ///< a descriptor follows
  kStop,
  kMark,
  kCrash,
  kCrashInto,  ///< a descriptor follows
  kCrashAgain,
  kCrashAgainOtherwise,
  kLogSize,
  kOutline,
  kSave,
  kLoad,
  kSaveWhenOrphaned,
  kDone,
};

/// Of a cut, `third` has the mode and from this bit on the bytes of a sector.
inline constexpr unsigned kSectorShift = 8;
inline constexpr std::size_t kPacketPayloadMax = std::size_t{96} * 1024;

/// A request or its answer; of an answer, `failed` says that the payload is what went wrong.
struct Message {
  struct Fixed {
    Request request = Request::kDone;
    std::uint32_t failed = 0;
    std::uint64_t first = 0;
    std::uint64_t second = 0;
    std::uint64_t third = 0;
  };
  Fixed fixed;
  std::vector<std::byte> payload;

  void add(std::string_view text) {
    const auto bytes = std::as_bytes(std::span(text));
    payload.insert(payload.end(), bytes.begin(), bytes.end());
  }
  std::string payload_text(std::size_t from = 0) const {
    std::string out;
    for (std::size_t i = from; i < payload.size(); ++i)
      out += static_cast<char>(payload[i]);
    return out;
  }
};

inline bool send_message(int channel, const Message& message) {
  std::vector<std::byte> bytes(sizeof message.fixed + message.payload.size());
  std::memcpy(bytes.data(), &message.fixed, sizeof message.fixed);
  if (!message.payload.empty())
    std::memcpy(bytes.data() + sizeof message.fixed, message.payload.data(),
                message.payload.size());
  ssize_t sent = 0;
  do {
    sent = ::send(channel, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  } while (sent < 0 && errno == EINTR);
  return sent == static_cast<ssize_t>(bytes.size());
}

/// Passes an open descriptor on, as a packet of its own.
bool send_descriptor(int channel, int descriptor);
UniqueFd receive_descriptor(int channel);

/// Nothing when the other side is gone.
inline std::optional<Message> receive_message(int channel, std::vector<std::byte>& buffer) {
  buffer.resize(sizeof(Message::Fixed) + kPacketPayloadMax);
  ssize_t got = 0;
  do {
    got = ::recv(channel, buffer.data(), buffer.size(), 0);
  } while (got < 0 && errno == EINTR);
  Message message;
  if (got < static_cast<ssize_t>(sizeof message.fixed)) return std::nullopt;
  std::memcpy(&message.fixed, buffer.data(), sizeof message.fixed);
  message.payload.assign(buffer.begin() + sizeof message.fixed, buffer.begin() + got);
  return message;
}

}  // namespace oncelog::torture::disk
