// Lets a command finish its work after Ctrl-C.
#pragma once

#include <array>
#include <csignal>

namespace oncelog::tools {

inline constexpr std::array kInterruptSignals{SIGINT, SIGTERM, SIGHUP};

/// The set of kInterruptSignals.
sigset_t interrupt_signal_set();
/// Installs `handler` for each of them that has its default action, so `nohup` keeps working.
void handle_interrupts(void (*handler)(int));

/// From now on these signals are only recorded.
void defer_interrupts();
/// As `defer_interrupts`, for the crash tests, which must unmount their disks before they exit. It
/// differs in three ways:
/// - A blocked system call fails with EINTR, so that its caller can check `stop_wanted`.
/// - It replaces any earlier action, such as the removal of scratch directories, or SIG_IGN.
/// - It handles only SIGINT and SIGTERM.
void stop_on_signals();
/// Restores the default action of those two signals, in a child that has nothing to clean up.
void end_on_signals();
/// The recorded signal, or 0.
int pending_interrupt();
inline bool stop_wanted() {
  return pending_interrupt() != 0;
}
/// Waits until `fd` is readable or a signal is recorded.
void wait_for_input_or_interrupt(int fd);
/// Ends the process with the signal's default action, which also stops a calling shell script.
[[noreturn]] void exit_by_signal(int number);

}  // namespace oncelog::tools
