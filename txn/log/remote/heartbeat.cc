// A heartbeat has no time, because the clocks of its writer and its reader can differ.
#include "txn/log/remote/heartbeat.h"

#include <optional>
#include <span>
#include <sstream>
#include <string>

#include "storage/base/xxh3.h"

namespace oncelog {
namespace {

constexpr std::size_t kHeartbeatWriterBytesMax = 1000;

/// The name is hashed, because a cluster id can have characters that a key cannot.
std::string heartbeat_key(std::string_view member) {
  std::string key = "oncelog.heartbeat";
  if (!member.empty()) key += '.' + std::to_string(xxh3_64(std::as_bytes(std::span(member))));
  return key;
}

bool is_valid_heartbeat(const RemoteHeartbeat& heartbeat) {
  return heartbeat.interval_ms >= 1 && heartbeat.interval_ms <= RemoteHeartbeat::kIntervalMsMax &&
         heartbeat.writer.size() <= kHeartbeatWriterBytesMax && !heartbeat.writer.contains('\n');
}

StoredHeartbeat decode_heartbeat(const RootObject::Contents& contents) {
  std::istringstream words(contents.lines.value_or(""));
  RemoteHeartbeat heartbeat;
  words >> heartbeat.serial >> heartbeat.interval_ms;
  std::getline(words.ignore(), heartbeat.writer);
  if (!words || heartbeat.serial == INT64_MAX || !is_valid_heartbeat(heartbeat)) return {contents};
  std::string token;
  std::getline(words, token);
  return {contents, heartbeat, token};
}

}  // namespace

Status check_heartbeat(const RemoteHeartbeat& heartbeat) {
  if (is_valid_heartbeat(heartbeat)) return {};
  return make_error(ErrorCode::kInvalidArgument,
                    "a heartbeat needs an interval of 1 to 10000 ms and a writer of one line "
                    "with at most 1000 bytes, got " +
                        std::to_string(heartbeat.interval_ms) + " ms and \"" + heartbeat.writer +
                        '"');
}

HeartbeatObject::HeartbeatObject(ObjectStore& store, RemoteCounters& counters,
                                 const std::stop_token& stop, std::string_view member)
    : key_(heartbeat_key(member)), object_{store, counters, format_, stop} {}

Result<StoredHeartbeat> HeartbeatObject::read() const {
  ONCELOG_TRY_ASSIGN(const RootObject::Contents contents, object_.read());
  return decode_heartbeat(contents);
}

Result<StoredHeartbeat> HeartbeatObject::renew(const StoredHeartbeat& last,
                                               const RemoteHeartbeat& heartbeat,
                                               const std::string& token) const {
  const std::string lines = std::to_string(last.next_serial()) + ' ' +
                            std::to_string(heartbeat.interval_ms) + ' ' + heartbeat.writer + '\n' +
                            token;
  ONCELOG_TRY_ASSIGN(const RootObject::Contents contents, object_.replace(last.contents, lines));
  return decode_heartbeat(contents);
}

Status HeartbeatObject::rewrite(const StoredHeartbeat& last) const {
  return last.contents.lines ? object_.write(last.contents, *last.contents.lines) : Status();
}

Result<std::optional<RemoteHeartbeat>> read_remote_heartbeat(ObjectStore& store,
                                                             const std::stop_token& stop) {
  RemoteCounters counters;
  const HeartbeatObject object(store, counters, stop);
  ONCELOG_TRY_ASSIGN(const StoredHeartbeat stored, object.read());
  if (stored.beat || stored.is_missing()) return stored.beat;
  return make_error(ErrorCode::kRemoteCorrupt, "the heartbeat is invalid").at(object.url());
}

}  // namespace oncelog
