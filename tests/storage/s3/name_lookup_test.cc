// A stop during a name lookup that hangs. This file replaces getaddrinfo, so no query is sent.
#include <atomic>
#include <stop_token>
#include <string>
#include <string_view>
#include <thread>

#include <dlfcn.h>
#include <gtest/gtest.h>
#include <netdb.h>

#include "storage/s3/libcurl.h"
#include "tests/storage/s3/buckets.h"
#include "tests/support/waiting.h"

namespace oncelog::test {
namespace {

/// A name of the loopback address that libcurl does not resolve by itself.
constexpr std::string_view kHangingName = "localhost.localdomain";
std::atomic<bool> is_lookup_hanging = false;

}  // namespace
}  // namespace oncelog::test

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): glibc's are reserved
extern "C" [[gnu::visibility("default")]] int getaddrinfo(const char* name, const char* service,
                                                          const addrinfo* hints, addrinfo** found) {
  if (name == nullptr || name != oncelog::test::kHangingName) {
    const auto real = reinterpret_cast<decltype(&getaddrinfo)>(::dlsym(RTLD_NEXT, "getaddrinfo"));
    return real(name, service, hints, found);
  }
  oncelog::test::is_lookup_hanging = true;
  oncelog::test::is_lookup_hanging.wait(true);
  return EAI_AGAIN;
}

namespace oncelog::test {
namespace {

TEST(S3NameLookup, DoesNotDelayAStop) {
  auto store = open_s3("s3://logs", "http://" + std::string(kHangingName) + ":1").value();
  if (s3::curl().version_info(CURLVERSION_NOW)->ares != nullptr)
    GTEST_SKIP() << "this libcurl resolves names with c-ares";
  std::atomic<bool> has_ended = false;
  std::jthread caller([&](const std::stop_token& stop) {
    EXPECT_TRUE(is_outage(store->remove("a", stop), "stopped"));
    store.reset();
    has_ended = true;
  });
  EXPECT_TRUE(eventually([] { return is_lookup_hanging.load(); }));

  caller.request_stop();

  EXPECT_TRUE(eventually([&] { return has_ended.load(); }));
  is_lookup_hanging = false;
  is_lookup_hanging.notify_all();
}

}  // namespace
}  // namespace oncelog::test
