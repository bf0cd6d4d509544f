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
/// The recorded signal, or 0.
int pending_interrupt();
/// Waits until `fd` is readable or a signal is recorded.
void wait_for_input_or_interrupt(int fd);
/// Ends the process with the signal's default action, which also stops a calling shell script.
[[noreturn]] void exit_by_signal(int number);

}  // namespace oncelog::tools
