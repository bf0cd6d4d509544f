// Functions that glibc gained after 2.34, and that Debian's headers and static libraries call.
//
// From glibc 2.38 on, the headers redirect the parsers of numbers to C23's, which differ only in
// accepting the prefix 0b. The assembler names below avoid that redirection.
#include <sys/random.h>

#include <cstdarg>
#include <cstdint>
#include <cstdio>

namespace oncelog::standalone {

// Hidden, so that the libraries that the program loads keep using the host's functions.
#define ONCELOG_PROVIDES(name) __asm__(name) __attribute__((visibility("hidden")))

#define ONCELOG_C23_PARSER(Number, name)                                                         \
  Number c99_##name(const char* text, char** end, int base) __asm__(#name);                      \
  Number c23_##name(const char* text, char** end, int base) ONCELOG_PROVIDES("__isoc23_" #name); \
  Number c23_##name(const char* text, char** end, int base) {                                    \
    return c99_##name(text, end, base);                                                          \
  }

#define ONCELOG_C23_SCANNER(Input, name)                                                    \
  int c99_v##name(Input input, const char* format,                                          \
                  std::va_list values) __asm__("__isoc99_v" #name);                         \
  int c23_##name(Input input, const char* format, ...) ONCELOG_PROVIDES("__isoc23_" #name); \
  int c23_##name(Input input, const char* format, ...) {                                    \
    std::va_list values;                                                                    \
    va_start(values, format);                                                               \
    const int count = c99_v##name(input, format, values);                                   \
    va_end(values);                                                                         \
    return count;                                                                           \
  }

ONCELOG_C23_PARSER(long, strtol)
ONCELOG_C23_PARSER(long long, strtoll)
ONCELOG_C23_PARSER(unsigned long, strtoul)
ONCELOG_C23_PARSER(unsigned long long, strtoull)
ONCELOG_C23_SCANNER(const char*, sscanf)
ONCELOG_C23_SCANNER(std::FILE*, fscanf)

/// For std::random_device.
std::uint32_t random_word() ONCELOG_PROVIDES("arc4random");
std::uint32_t random_word() {
  std::uint32_t value = 0;
  if (::getentropy(&value, sizeof value) != 0) __builtin_abort();
  return value;
}

}  // namespace oncelog::standalone
