// A library for LD_PRELOAD. While the file named by FLUSHES_FILE exists, each flush appends a byte
// to it and takes 200 ms, so that concurrent calls can join the next flush.
#define _GNU_SOURCE
#include <fcntl.h>
#include <sys/uio.h>
#include <unistd.h>

#include <dlfcn.h>
#include <stdlib.h>

static void count_flush(void) {
  const int file = open(getenv("FLUSHES_FILE"), O_WRONLY | O_APPEND | O_CLOEXEC);
  if (file < 0) return;
  if (write(file, "f", 1) != 1) abort();
  close(file);
  usleep(200000);
}

int fdatasync(int fd) {
  count_flush();
  return ((__typeof__(fdatasync)*)dlsym(RTLD_NEXT, "fdatasync"))(fd);
}

ssize_t pwritev2(int fd, const struct iovec* parts, int count, off_t at, int flags) {
  if (flags & RWF_DSYNC) count_flush();
  return ((__typeof__(pwritev2)*)dlsym(RTLD_NEXT, "pwritev2"))(fd, parts, count, at, flags);
}
