// Random bytes through getentropy.
#include "storage/io/entropy.h"

#include <unistd.h>

namespace oncelog {

std::string system_entropy() {
  std::string bytes(16, '\0');
  if (::getentropy(bytes.data(), bytes.size()) != 0) bytes.clear();
  return bytes;
}

}  // namespace oncelog
