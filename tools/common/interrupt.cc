// Signal handlers and masks.
#include "tools/common/interrupt.h"

#include <unistd.h>

#include <atomic>

#include <poll.h>

namespace oncelog::tools {
namespace {

std::atomic<int> recorded_interrupt{0};

void record_interrupt(int number) {
  recorded_interrupt = number;
}

void replace_stop_actions(void (*handler)(int)) {
  struct sigaction action {};
  action.sa_handler = handler;
  ::sigemptyset(&action.sa_mask);
  ::sigaction(SIGINT, &action, nullptr);
  ::sigaction(SIGTERM, &action, nullptr);
}

}  // namespace

sigset_t interrupt_signal_set() {
  sigset_t set{};
  ::sigemptyset(&set);
  for (const int number : kInterruptSignals)
    ::sigaddset(&set, number);
  return set;
}

void handle_interrupts(void (*handler)(int)) {
  for (const int number : kInterruptSignals) {
    struct sigaction action {};
    if (::sigaction(number, nullptr, &action) != 0 || action.sa_handler != SIG_DFL) continue;
    action.sa_handler = handler;
    action.sa_mask = interrupt_signal_set();
    action.sa_flags = SA_RESTART;
    ::sigaction(number, &action, nullptr);
  }
}

void defer_interrupts() {
  handle_interrupts(record_interrupt);
}

void stop_on_signals() {
  replace_stop_actions(record_interrupt);
}

void end_on_signals() {
  replace_stop_actions(SIG_DFL);
}

int pending_interrupt() {
  return recorded_interrupt;
}

void wait_for_input_or_interrupt(int fd) {
  constexpr int kRecheckMs = 100;  // the signal may arrive just before the wait, or on any thread
  pollfd input{fd, POLLIN, 0};
  while (pending_interrupt() == 0) {
    if (::poll(&input, 1, kRecheckMs) > 0) return;
  }
}

void exit_by_signal(int number) {
  std::signal(number, SIG_DFL);
  std::raise(number);
  const sigset_t set = interrupt_signal_set();
  ::pthread_sigmask(SIG_UNBLOCK, &set, nullptr);
  ::_exit(128 + number);  // process 1 of a container ignores default actions
}

}  // namespace oncelog::tools
