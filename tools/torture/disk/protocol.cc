// The requests to the disk server, with their client and server sides.
#include "tools/torture/disk/protocol.h"

#include <tuple>

#include <poll.h>

#include "tools/torture/disk/devices.h"

namespace oncelog::torture::disk {

struct DiskRequest {
  enum class Kind : std::uint8_t {
    kReset,
    kRecord,
    kRecordWithOutput,
    kStop,
    kMark,
    kCrash,
    kCrashInto,
    kCrashAgain,
    kRedoCrashAgain,
    kLogSize,
    kOutline,
    kSave,
    kLoad,
    kSaveWhenOrphaned
  };
  Kind kind = Kind::kStop;
  Which which = Which::kLive;
  PowerLoss loss = {};
  std::uint64_t size_bytes = 0;
  std::size_t sector_bytes = 0;
  std::vector<std::byte> mark = {};
  std::string path = {};
  std::string note = {};

  static auto fields(auto& self) {
    return std::tie(self.kind, self.which, self.loss, self.size_bytes, self.sector_bytes, self.mark,
                    self.path, self.note);
  }
};

struct DiskResponse {
  std::size_t log_size = 0;
  LogOutline outline;
  std::string note;

  static auto fields(auto& self) {
    return std::tie(self.log_size, self.outline.entries, self.note);
  }
};

namespace {

using RequestKind = DiskRequest::Kind;

/// `orphan` keeps the last request of kind kSaveWhenOrphaned.
Result<DiskResponse> handle_request(Recorder& recorder, const Channel& client,
                                    const DiskRequest& request, DiskRequest& orphan) {
  DiskResponse response;
  switch (request.kind) {
    case RequestKind::kReset:
      recorder.reset(request.size_bytes, request.sector_bytes);
      break;
    case RequestKind::kRecord:
      recorder.record();
      break;
    case RequestKind::kRecordWithOutput:
      recorder.record(receive_descriptor(client.descriptor()));
      break;
    case RequestKind::kStop:
      recorder.stop();
      break;
    case RequestKind::kMark:
      recorder.mark(request.which, request.mark);
      break;
    case RequestKind::kCrash:
      recorder.crash(request.loss);
      break;
    case RequestKind::kCrashInto:
      ONCELOG_TRY(recorder.crash_into(request.loss, receive_descriptor(client.descriptor()).get()));
      break;
    case RequestKind::kCrashAgain:
      recorder.crash_again(request.loss);
      break;
    case RequestKind::kRedoCrashAgain:
      recorder.redo_crash_again(request.loss);
      break;
    case RequestKind::kLogSize:
      response.log_size = recorder.log_size(request.which);
      break;
    case RequestKind::kOutline:
      response.outline = recorder.outline(request.which, 0, SIZE_MAX);
      break;
    case RequestKind::kSave:
      ONCELOG_TRY(recorder.save(request.path, request.note));
      break;
    case RequestKind::kLoad: {
      ONCELOG_TRY_ASSIGN(response.note, recorder.load(request.path));
      break;
    }
    case RequestKind::kSaveWhenOrphaned:
      orphan = request;
      break;
  }
  return response;
}

}  // namespace

void serve_channels(Recorder& recorder, std::vector<Channel> channels) {
  DiskRequest orphan;
  while (channels.front().is_open()) {
    std::vector<pollfd> sockets;
    sockets.reserve(channels.size());
    for (const Channel& channel : channels)
      sockets.push_back({channel.descriptor(), POLLIN, 0});
    if (::poll(sockets.data(), sockets.size(), -1) < 0) continue;
    for (std::size_t i = 0; i < channels.size(); ++i) {
      if (sockets[i].revents == 0) continue;
      Channel& client = channels[i];
      DiskRequest request;
      if (client.receive(request) != Received::kMessage ||
          !client.send(handle_request(recorder, client, request, orphan)))
        client = {};
    }
  }
  if (!orphan.path.empty()) static_cast<void>(recorder.save(orphan.path, orphan.note));
}

Result<DiskResponse> DiskClient::call(const DiskRequest& request, int file) {
  Result<DiskResponse> response = make_error(ErrorCode::kIo, "the disk server process exited");
  if (channel_.send(request) && (file < 0 || send_descriptor(channel_.descriptor(), file)))
    channel_.receive(response);
  return response;
}

Status DiskClient::reset(std::uint64_t size_bytes, std::size_t sector_bytes) {
  return call({.kind = RequestKind::kReset, .size_bytes = size_bytes, .sector_bytes = sector_bytes})
      .status();
}

Status DiskClient::record() {
  return call({.kind = RequestKind::kRecord}).status();
}

Status DiskClient::record_with_output(int file) {
  return call({.kind = RequestKind::kRecordWithOutput}, file).status();
}

Status DiskClient::stop() {
  return call({.kind = RequestKind::kStop}).status();
}

Status DiskClient::mark(Which which, std::span<const std::byte> bytes) {
  return call({.kind = RequestKind::kMark, .which = which, .mark = {bytes.begin(), bytes.end()}})
      .status();
}

Status DiskClient::crash(const PowerLoss& loss) {
  return call({.kind = RequestKind::kCrash, .loss = loss}).status();
}

Status DiskClient::crash_into(const PowerLoss& loss, int file) {
  return call({.kind = RequestKind::kCrashInto, .loss = loss}, file).status();
}

Status DiskClient::crash_again(const PowerLoss& loss) {
  return call({.kind = RequestKind::kCrashAgain, .loss = loss}).status();
}

Status DiskClient::redo_crash_again(const PowerLoss& loss) {
  return call({.kind = RequestKind::kRedoCrashAgain, .loss = loss}).status();
}

Result<std::size_t> DiskClient::log_size(Which which) {
  ONCELOG_TRY_ASSIGN(const DiskResponse response,
                     call({.kind = RequestKind::kLogSize, .which = which}));
  return response.log_size;
}

Result<LogOutline> DiskClient::outline(Which which) {
  ONCELOG_TRY_ASSIGN(DiskResponse response, call({.kind = RequestKind::kOutline, .which = which}));
  return std::move(response.outline);
}

Status DiskClient::save(const std::string& path, const std::string& note) {
  return call({.kind = RequestKind::kSave, .path = path, .note = note}).status();
}

Result<std::string> DiskClient::load(const std::string& path) {
  ONCELOG_TRY_ASSIGN(DiskResponse response, call({.kind = RequestKind::kLoad, .path = path}));
  return std::move(response.note);
}

Status DiskClient::save_when_orphaned(const std::string& path, const std::string& note) {
  return call({.kind = RequestKind::kSaveWhenOrphaned, .path = path, .note = note}).status();
}

Status DiskClient::done() {
  return save_when_orphaned({}, {});
}

}  // namespace oncelog::torture::disk
