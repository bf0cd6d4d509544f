// The action for SIGPIPE belongs to the host program, so this changes only the calling thread's
// mask. A write directs that signal at its own thread, where it stays pending until it is accepted.
#include "storage/io/standard_error.h"

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <ctime>

#include <pthread.h>

namespace oncelog {

void print_to_standard_error(const std::string& text) {
  sigset_t broken_pipe{};
  sigemptyset(&broken_pipe);
  sigaddset(&broken_pipe, SIGPIPE);
  sigset_t before{};
  ::pthread_sigmask(SIG_BLOCK, &broken_pipe, &before);
  sigset_t pending{};
  const bool was_pending = ::sigpending(&pending) == 0 && sigismember(&pending, SIGPIPE) == 1;

  // If the program buffers the stream, a later flush would raise the signal.
  const bool failed = std::fputs(text.c_str(), stderr) == EOF || std::fflush(stderr) == EOF;
  if (failed && errno == EPIPE && !was_pending) {
    const timespec no_wait{};
    ::sigtimedwait(&broken_pipe, nullptr, &no_wait);
  }
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

}  // namespace oncelog
