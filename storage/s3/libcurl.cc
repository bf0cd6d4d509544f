// Loads libcurl once and never unloads it.
#include "storage/s3/libcurl.h"

#include <string>

#include <dlfcn.h>

namespace oncelog::s3 {
namespace {

/// Earlier versions cannot sign a request whose body is streamed.
constexpr unsigned kCurlVersionMin = 0x075800;

Error curl_unusable(const char* reason) {
  return make_error(ErrorCode::kUnsupported,
                    std::string("an s3:// URL in remote.storage.url needs libcurl 7.88 or later "
                                "(Debian: apt install libcurl4): ") +
                        (reason != nullptr ? reason : "a function is missing"));
}

Result<Libcurl> open_libcurl() {
  void* const library = ::dlopen("libcurl.so.4", RTLD_NOW);
  // NOLINTNEXTLINE(concurrency-mt-unsafe): thread-local in glibc
  if (library == nullptr) return curl_unusable(::dlerror());
  Libcurl api;
#define ONCELOG_CURL_RESOLVE(name)                                                  \
  api.name = reinterpret_cast<decltype(api.name)>(::dlsym(library, "curl_" #name)); \
  if (api.name == nullptr) return curl_unusable("it lacks curl_" #name);
  ONCELOG_CURL_RESOLVE(version_info)
  const curl_version_info_data* const found = api.version_info(CURLVERSION_FIRST);
  if (found->version_num < kCurlVersionMin)
    return curl_unusable((std::string("found ") + found->version).c_str());
  ONCELOG_CURL_FUNCTIONS(ONCELOG_CURL_RESOLVE)
#undef ONCELOG_CURL_RESOLVE
  if (const CURLcode code = api.global_init(CURL_GLOBAL_DEFAULT); code != CURLE_OK)
    return curl_unusable(api.easy_strerror(code));
  return api;
}

const Result<Libcurl>& loaded_libcurl() {
  static const Result<Libcurl> library = open_libcurl();
  return library;
}

}  // namespace

Status load_libcurl() {
  return loaded_libcurl().status();
}

const Libcurl& curl() {
  return *loaded_libcurl();
}

}  // namespace oncelog::s3
