// A heartbeat has no time, because the clocks of its writer and its reader can differ.
#include "txn/engine/remote/heartbeat.h"

#include <optional>
#include <sstream>
#include <string>

#include "txn/engine/remote/root_object.h"

namespace oncelog {
namespace {

constexpr StateFile kHeartbeatFormat{.name = "oncelog.heartbeat", .bytes_max = 4096};
constexpr std::size_t kHeartbeatWriterBytesMax = 1000;

bool is_valid_heartbeat(const RemoteHeartbeat& heartbeat) {
  return heartbeat.interval_ms >= 1 && heartbeat.interval_ms <= RemoteHeartbeat::kIntervalMsMax &&
         heartbeat.writer.size() <= kHeartbeatWriterBytesMax &&
         heartbeat.writer.find('\n') == std::string::npos;
}

std::optional<RemoteHeartbeat> decode_heartbeat(const RootObject::Contents& contents) {
  std::istringstream words(contents.lines.value_or(""));
  RemoteHeartbeat heartbeat;
  words >> heartbeat.serial >> heartbeat.interval_ms;
  std::getline(words.ignore(), heartbeat.writer);
  if (!words || heartbeat.serial == INT64_MAX || !is_valid_heartbeat(heartbeat))
    return std::nullopt;
  return heartbeat;
}

}  // namespace

Result<bool> write_heartbeat(ObjectStore& store, RemoteCounters& counters,
                             const RemoteHeartbeat& heartbeat, const std::stop_token& stop) {
  const std::string interval = std::to_string(heartbeat.interval_ms);
  if (!is_valid_heartbeat(heartbeat)) {
    return make_error(ErrorCode::kInvalidArgument,
                      "a heartbeat needs an interval of 1 to 10000 ms and a writer of one line "
                      "with at most 1000 bytes, got " +
                          interval + " ms and \"" + heartbeat.writer + '"');
  }
  const RootObject object{store, counters, kHeartbeatFormat, stop};
  ONCELOG_TRY_ASSIGN(const RootObject::Contents before, object.read());
  const std::optional<RemoteHeartbeat> last = decode_heartbeat(before);
  const std::string serial = std::to_string(last ? last->serial + 1 : 1);
  ONCELOG_TRY(object.replace(before, serial + ' ' + interval + ' ' + heartbeat.writer).status());
  return last && last->writer != heartbeat.writer;
}

Result<std::optional<RemoteHeartbeat>> read_remote_heartbeat(ObjectStore& store,
                                                             const std::stop_token& stop) {
  RemoteCounters counters;
  const RootObject object{store, counters, kHeartbeatFormat, stop};
  ONCELOG_TRY_ASSIGN(const RootObject::Contents contents, object.read());
  std::optional<RemoteHeartbeat> heartbeat = decode_heartbeat(contents);
  if (heartbeat || contents.version.empty()) return heartbeat;
  return make_error(ErrorCode::kRemoteCorrupt, "the heartbeat is invalid").at(object.url());
}

}  // namespace oncelog
