// Starts the example event store, writes to it and checks it. Failures throw std::runtime_error.
#pragma once

#include <sys/types.h>

#include <csignal>
#include <functional>
#include <stdexcept>
#include <string>

namespace oncelog::test::docs::event_store {

class Server {
 public:
  /// Returns once the server listens in `directory`.
  explicit Server(const std::string& directory);
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;
  ~Server() { stop(SIGKILL); }

  /// Returns the status of `waitpid`, or -1 if the server was stopped before.
  int stop(int signal);

 private:
  pid_t pid_ = -1;
};

struct Disconnected : std::runtime_error {
  Disconnected() : std::runtime_error("the server closed the connection") {}
};

class Connection {
 public:
  explicit Connection(const std::string& directory);
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;
  ~Connection();

  void send(const std::string& request) const;
  /// The lines up to the one with OK or ERR, without the last line end.
  std::string receive();
  std::string ask(const std::string& request);

 private:
  int socket_;
  std::string input_;
};

/// In this many steps, a writer appends to eight streams, singly and in pairs, and trims each.
inline constexpr int kStepsPerLap = 20;

/// Reports each outcome, and each trim before it is sent, as a line for `check`.
class Writer {
 public:
  using Report = std::function<void(const std::string& line)>;

  /// `name` makes its events unique.
  Writer(const std::string& directory, std::string name, Report report);
  void run_step(int step);

 private:
  std::string version_of(const std::string& stream);
  /// Returns false after a conflict with another writer.
  bool append(const std::string& request, const std::string& event);

  Connection connection_;
  std::string name_;
  Report report_;
};

/// Compares the streams with the lines of all writers. Returns the first violation, or "".
std::string check(const std::string& directory, const std::string& lines);

}  // namespace oncelog::test::docs::event_store
