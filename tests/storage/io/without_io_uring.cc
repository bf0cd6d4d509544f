// Runs a command under a seccomp filter that refuses io_uring, as a container's does.
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "tests/storage/io/sandbox.h"

int main(int argc, char** argv) {
  if (argc < 2) {
    std::fputs("usage: oncelog_without_io_uring COMMAND...\n", stderr);
    return 2;
  }
  oncelog::refuse_call(SYS_io_uring_setup, EPERM);
  ::execvp(argv[1], argv + 1);
  std::perror(argv[1]);
  return 127;
}
