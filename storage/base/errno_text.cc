// strerror in the C locale.
#include "storage/base/errno_text.h"

#include <clocale>
#include <cstring>

namespace oncelog {

std::string errno_text(int number) {
  static auto* const c_locale = ::newlocale(LC_ALL_MASK, "C", nullptr);
  if (c_locale == nullptr) return "errno " + std::to_string(number);
  return ::strerror_l(number, c_locale);
}

}  // namespace oncelog
