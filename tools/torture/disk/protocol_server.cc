// The serving side of the protocol.
#include <algorithm>
#include <cerrno>
#include <string>
#include <utility>

#include <poll.h>

#include "tools/torture/disk/packet.h"
#include "tools/torture/disk/protocol.h"

namespace oncelog::torture::disk {
namespace {

/// The outline's entries: kind, bytes of a write or of the mark, the mark.
void put_outline(const LogOutline& outline, Message& answer) {
  for (const LogOutline::Entry& entry : outline.entries) {
    const std::uint32_t count = entry.kind == BlockLog::Entry::Kind::kMark
                                    ? static_cast<std::uint32_t>(entry.mark.size())
                                    : entry.bytes;
    answer.payload.push_back(static_cast<std::byte>(entry.kind));
    for (std::uint32_t shift = 0; shift < 32; shift += 8)
      answer.payload.push_back(static_cast<std::byte>(count >> shift));
    answer.payload.insert(answer.payload.end(), entry.mark.begin(), entry.mark.end());
  }
  answer.fixed.first = outline.entries.size();
}

void put_error(const Error& error, Message& answer) {
  answer.fixed.failed = 1;
  answer.add(to_string(error));
}

class Server {
 public:
  explicit Server(Recorder& recorder) : recorder_(recorder) {}

  Message answer(int channel, const Message& request) {
    Message out;
    const Message::Fixed& fixed = request.fixed;
    const Which which = fixed.third == 0 ? Which::kLive : Which::kState;
    const Cut cut{static_cast<std::size_t>(fixed.first),
                  static_cast<CutMode>(fixed.third & ((1U << kSectorShift) - 1)), fixed.second,
                  static_cast<std::size_t>(fixed.third >> kSectorShift)};
    switch (fixed.request) {
      case Request::kStartAnew:
        recorder_.start_anew(fixed.first, fixed.second);
        break;
      case Request::kRecord:
        recorder_.record();
        break;
      case Request::kRecordWithOutput:
        recorder_.record(receive_descriptor(channel));
        break;
      case Request::kStop:
        recorder_.stop();
        break;
      case Request::kMark:
        recorder_.mark(which, request.payload);
        break;
      case Request::kCrash:
        recorder_.crash(cut);
        break;
      case Request::kCrashInto:
        if (const Status done = recorder_.crash_into(cut, receive_descriptor(channel).get());
            !done.ok())
          put_error(done.error(), out);
        break;
      case Request::kCrashAgain:
        recorder_.crash_again(cut);
        break;
      case Request::kCrashAgainOtherwise:
        recorder_.crash_again_otherwise(cut);
        break;
      case Request::kLogSize:
        out.fixed.first = recorder_.log_size(which);
        break;
      case Request::kOutline:
        put_outline(recorder_.outline(which, fixed.first, kOutlineEntries), out);
        break;
      case Request::kSave:
        save(request, out);
        break;
      case Request::kLoad:
        load(request, out);
        break;
      case Request::kSaveWhenOrphaned:
        orphan_path_ = request.payload_text().substr(0, fixed.first);
        orphan_note_ = request.payload_text(static_cast<std::size_t>(fixed.first));
        break;
      case Request::kDone:
        orphan_path_.clear();
        break;
    }
    return out;
  }

  void orphaned() {
    if (!orphan_path_.empty()) static_cast<void>(recorder_.save(orphan_path_, orphan_note_).ok());
  }

 private:
  static constexpr std::size_t kOutlineEntries = 512;  // of marks of 104 bytes, below a packet

  void save(const Message& request, Message& out) {
    const auto path_bytes = static_cast<std::size_t>(request.fixed.first);
    const Status saved = recorder_.save(request.payload_text().substr(0, path_bytes),
                                        request.payload_text(path_bytes));
    if (!saved.ok()) put_error(saved.error(), out);
  }

  void load(const Message& request, Message& out) {
    const Result<std::string> note = recorder_.load(request.payload_text());
    if (!note.ok()) {
      put_error(note.error(), out);
    } else {
      out.add(*note);
    }
  }

  Recorder& recorder_;
  std::string orphan_path_;
  std::string orphan_note_;
};

}  // namespace

void serve_channels(Recorder& recorder, std::vector<UniqueFd> channels) {
  Server server(recorder);
  std::vector<std::byte> buffer;
  while (channels.front().valid()) {
    std::vector<pollfd> waiting;
    waiting.reserve(channels.size());
    for (const UniqueFd& channel : channels)
      waiting.push_back({channel.get(), POLLIN, 0});
    if (::poll(waiting.data(), waiting.size(), -1) < 0) continue;
    for (std::size_t i = 0; i < channels.size(); ++i) {
      if (waiting[i].revents == 0) continue;
      const auto request = receive_message(channels[i].get(), buffer);
      if (!request || !send_message(channels[i].get(), server.answer(channels[i].get(), *request)))
        channels[i].reset();
    }
  }
  server.orphaned();
}

}  // namespace oncelog::torture::disk
