// Loads librdkafka once and never unloads it.
#include "tools/common/kafka_client/rdkafka.h"

#include <cstdlib>

#include <dlfcn.h>

#include "tools/common/text.h"

namespace oncelog::tools::kafka_client {
namespace {

Error library_unusable() {
  const char* const reason = ::dlerror();  // NOLINT(concurrency-mt-unsafe): thread-local in glibc
  return make_error(ErrorCode::kUnsupported,
                    text("migrate --to needs librdkafka 2.0 or later (Debian and Ubuntu: apt "
                         "install librdkafka1): {}",
                         reason != nullptr ? reason : "a function is missing"));
}

Result<Rdkafka> open_library() {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): the program never modifies its environment.
  const char* const path = std::getenv("ONCELOG_LIBRDKAFKA");
  void* const library = ::dlopen(path != nullptr ? path : "librdkafka.so.1", RTLD_NOW);
  if (library == nullptr) return library_unusable();
  Rdkafka api;
#define ONCELOG_RDKAFKA_RESOLVE(name)                                       \
  api.name = reinterpret_cast<decltype(api.name)>(::dlsym(library, #name)); \
  if (api.name == nullptr) return library_unusable();
  ONCELOG_RDKAFKA_FUNCTIONS(ONCELOG_RDKAFKA_RESOLVE)
#undef ONCELOG_RDKAFKA_RESOLVE
  return api;
}

const Result<Rdkafka>& loaded_library() {
  static const Result<Rdkafka> library = open_library();
  return library;
}

}  // namespace

Status load_rdkafka() {
  return loaded_library().status();
}

const Rdkafka& rd() {
  return *loaded_library();
}

}  // namespace oncelog::tools::kafka_client
