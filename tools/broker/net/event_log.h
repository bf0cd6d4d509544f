// The broker's log: one line per event, in the format of the store's events.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace oncelog::tools::broker {

enum class Level : std::uint8_t { kInfo, kWarn, kError };

/// Prints to stderr: time=... level=warn event=hung_up about=127.0.0.1:50112 message="...".
/// `event` and `about` are words. THREADS  any.
void log_event(Level level, std::string_view event, std::string_view about,
               std::string_view message);

/// The line that `log_event` prints, without the newline.
std::string format_event(Level level, std::string_view event, std::string_view about,
                         std::string_view message);
/// A line that has this form already.
void log_line(std::string line);

class LineWriter;
/// Passes the lines of all threads to `writer`, for as long as that exists. Call it before threads
/// start.
void set_line_writer(std::weak_ptr<LineWriter> writer);

/// While it exists, the lines of the thread that created it are dropped.
class MutedEventLog {
 public:
  MutedEventLog();
  MutedEventLog(const MutedEventLog&) = delete;
  MutedEventLog& operator=(const MutedEventLog&) = delete;
  ~MutedEventLog();
};

/// While it exists, the lines of the thread that created it are passed to `sink` and not printed.
class CapturedEventLog {
 public:
  using Sink = std::function<void(const std::string& line)>;

  explicit CapturedEventLog(Sink sink);
  CapturedEventLog(const CapturedEventLog&) = delete;
  CapturedEventLog& operator=(const CapturedEventLog&) = delete;
  ~CapturedEventLog();

 private:
  Sink previous_;
};

}  // namespace oncelog::tools::broker
