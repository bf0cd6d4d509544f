// Log lines.
#include "tools/broker/net/event_log.h"

#include <array>
#include <chrono>
#include <cstdio>
#include <string>
#include <utility>

#include "tools/broker/net/line_writer.h"
#include "tools/common/json.h"
#include "tools/common/text.h"
#include "tools/common/times.h"

namespace oncelog::tools::broker {
namespace {

int& mute_depth() {
  thread_local int depth = 0;
  return depth;
}

CapturedEventLog::Sink& thread_sink() {
  thread_local CapturedEventLog::Sink sink;
  return sink;
}

std::weak_ptr<LineWriter>& line_writer() {
  static std::weak_ptr<LineWriter> writer;
  return writer;
}

std::string time_now() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return utc_text(std::chrono::duration_cast<std::chrono::milliseconds>(now).count());
}

}  // namespace

std::string format_event(Level level, std::string_view event, std::string_view about,
                         std::string_view message) {
  constexpr std::array<std::string_view, 3> kLevels{"info", "warn", "error"};
  std::string line = text("time={} level={} event={} about={} message=", time_now(),
                          kLevels.at(static_cast<std::size_t>(level)), event, about);
  append_quoted(message, line);
  return line;
}

void log_event(Level level, std::string_view event, std::string_view about,
               std::string_view message) {
  log_line(format_event(level, event, about, message));
}

void set_line_writer(std::weak_ptr<LineWriter> writer) {
  line_writer() = std::move(writer);
}

MutedEventLog::MutedEventLog() {
  ++mute_depth();
}

MutedEventLog::~MutedEventLog() {
  --mute_depth();
}

CapturedEventLog::CapturedEventLog(Sink sink)
    : previous_(std::exchange(thread_sink(), std::move(sink))) {}

CapturedEventLog::~CapturedEventLog() {
  thread_sink() = std::move(previous_);
}

void log_line(std::string line) {
  if (mute_depth() > 0) return;
  line = escape_controls(line);
  if (thread_sink()) return thread_sink()(line);
  line += '\n';
  if (const std::shared_ptr<LineWriter> writer = line_writer().lock()) return writer->write(line);
  std::fputs(line.c_str(), stderr);
}

}  // namespace oncelog::tools::broker
