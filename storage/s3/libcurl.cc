// Loads libcurl once and never unloads it.
#include "storage/s3/libcurl.h"

#include <string>

#include "storage/s3/loaded_library.h"

namespace oncelog::s3 {
namespace {

/// Debian 12's, the oldest that is tested. Before 7.87, a stop would wait for a name lookup.
constexpr unsigned kCurlVersionMin = 0x075800;

Result<Libcurl> open_libcurl() {
  ONCELOG_TRY_ASSIGN(
      const LoadedLibrary library,
      LoadedLibrary::open("libcurl.so.4", "libcurl 7.88 or later (Debian: apt install libcurl4)"));
  Libcurl api;
#define ONCELOG_CURL_RESOLVE(name) ONCELOG_TRY(library.find("curl_" #name, api.name));
  ONCELOG_CURL_RESOLVE(version_info)
  const curl_version_info_data* const found = api.version_info(CURLVERSION_FIRST);
  if (found->version_num < kCurlVersionMin)
    return library.unusable(std::string("found ") + found->version);
  ONCELOG_CURL_FUNCTIONS(ONCELOG_CURL_RESOLVE)
#undef ONCELOG_CURL_RESOLVE
  if (const CURLcode code = api.global_init(CURL_GLOBAL_DEFAULT); code != CURLE_OK)
    return library.unusable(api.easy_strerror(code));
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
