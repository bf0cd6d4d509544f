// A counter that survives kill -9, but not a power loss: its two syncs are commented out.
//
//   ./counter write   # saves the numbers 1 to 20, and prints each
//   ./counter check   # reads the printed numbers, and fails if the saved one is older or invalid
#define _POSIX_C_SOURCE 200809L  // NOLINT(bugprone-reserved-identifier): selects POSIX in C99

#include <fcntl.h>
#include <unistd.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void require(int succeeded) {
  if (succeeded) return;
  perror("counter");
  _exit(2);
}

static void save(long value) {
  const int directory = open(".", O_RDONLY);
  const int file = open("count.tmp", O_WRONLY | O_CREAT | O_TRUNC, 0644);
  require(directory >= 0 && file >= 0 && dprintf(file, "%ld\n", value) > 0);
  // require(fsync(file) == 0);
  require(rename("count.tmp", "count") == 0);
  // require(fsync(directory) == 0);
  require(close(file) == 0 && close(directory) == 0);
}

// Returns 0 if there is none.
static long last_number(FILE* file) {
  long number = 0;
  for (char line[32]; fgets(line, sizeof line, file) != NULL;)
    number = strtol(line, NULL, 10);
  return number;
}

static int check(void) {
  const long acknowledged = last_number(stdin);
  FILE* file = fopen("count", "r");
  const long saved = file == NULL ? 0 : last_number(file);
  if (file != NULL) fclose(file);
  if (file != NULL && saved == 0) {
    puts("the file has no number");
    return 1;
  }
  printf("%ld is saved, and %ld was acknowledged\n", saved, acknowledged);
  return saved < acknowledged;
}

int main(int argc, char** argv) {
  if (argc == 2 && strcmp(argv[1], "check") == 0) return check();
  for (long value = 1; value <= 20; ++value) {
    save(value);
    dprintf(STDOUT_FILENO, "%ld\n", value);
  }
  return 0;
}
