// The flag that an interrupt sets.
#include "tools/torture/disk/stop.h"

#include <csignal>

namespace oncelog::torture::disk {
namespace {

volatile std::sig_atomic_t wanted = 0;

void set_wanted(int /*number*/) {
  wanted = 1;
}

void handle(void (*handler)(int)) {
  // Without SA_RESTART, so that a blocked call returns and its caller checks the flag.
  struct sigaction action {};
  action.sa_handler = handler;
  ::sigemptyset(&action.sa_mask);
  ::sigaction(SIGINT, &action, nullptr);
  ::sigaction(SIGTERM, &action, nullptr);
}

}  // namespace

void stop_on_signals() {
  handle(set_wanted);
}

void end_on_signals() {
  handle(SIG_DFL);
}

bool stop_wanted() noexcept {
  return wanted != 0;
}

}  // namespace oncelog::torture::disk
