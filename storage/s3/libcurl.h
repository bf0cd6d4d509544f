// libcurl's functions, loaded at run time so that only a store with an s3:// URL needs the library.
#pragma once

#include <curl/curl.h>

#include "oncelog/result.h"

#define ONCELOG_CURL_FUNCTIONS(X) \
  X(easy_cleanup)                 \
  X(easy_getinfo)                 \
  X(easy_header)                  \
  X(easy_init)                    \
  X(easy_reset)                   \
  X(easy_setopt)                  \
  X(easy_strerror)                \
  X(global_init)                  \
  X(multi_add_handle)             \
  X(multi_cleanup)                \
  X(multi_info_read)              \
  X(multi_init)                   \
  X(multi_perform)                \
  X(multi_poll)                   \
  X(multi_remove_handle)          \
  X(multi_setopt)                 \
  X(multi_wakeup)                 \
  X(slist_append)                 \
  X(slist_free_all)               \
  X(version_info)

namespace oncelog::s3 {

struct Libcurl {
#define ONCELOG_CURL_MEMBER(name) decltype(&::curl_##name) name = nullptr;
  ONCELOG_CURL_FUNCTIONS(ONCELOG_CURL_MEMBER)
#undef ONCELOG_CURL_MEMBER
};

/// Errors:
/// - kUnsupported: the library is missing or too old.
Status load_libcurl();
/// REQUIRES: `load_libcurl` succeeded.
const Libcurl& curl();

}  // namespace oncelog::s3
