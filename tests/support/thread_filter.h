// Runs a part of a test under a seccomp filter.
#pragma once

#include <sys/prctl.h>
#include <sys/syscall.h>

#include <array>
#include <cstdint>
#include <functional>
#include <thread>

#include <gtest/gtest.h>
#include <linux/filter.h>
#include <linux/seccomp.h>

namespace oncelog::testing {

enum class Filter : std::uint8_t { kNone, kNoMincoreOrCachestat };

/// A call of mincore or cachestat ends the process, as under systemd's @system-service.
inline bool install(Filter filter) {
  if (filter == Filter::kNone) return true;
  constexpr std::uint32_t kCachestat = 451;
  std::array<sock_filter, 6> lines{{{BPF_LD | BPF_W | BPF_ABS, 0, 0, 0},
                                    {BPF_JMP | BPF_JEQ | BPF_K, 0, 1, SYS_mincore},
                                    {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_KILL_PROCESS},
                                    {BPF_JMP | BPF_JEQ | BPF_K, 0, 1, kCachestat},
                                    {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_KILL_PROCESS},
                                    {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW}}};
  const sock_fprog program{lines.size(), lines.data()};
  return ::prctl(PR_SET_NO_NEW_PRIVS, 1UL, 0UL, 0UL, 0UL) == 0 &&
         ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

/// A filter applies only to the thread that installs it.
inline void run_under(Filter filter, const std::function<void()>& check) {
  std::thread([&] {
    ASSERT_TRUE(install(filter));
    check();
  }).join();
}

}  // namespace oncelog::testing
