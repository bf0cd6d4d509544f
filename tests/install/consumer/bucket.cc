// Uses the installed S3 client, which contacts nothing before its first request.
#include <cstdio>

#include <oncelog/s3.h>

int main() {
  const auto bucket =
      oncelog::make_object_store({.url = "s3://logs/a/", .endpoint = "http://127.0.0.1:1"});
  if (!bucket.ok()) std::fprintf(stderr, "%s\n", to_string(bucket.error()).c_str());
  return bucket.ok() && (*bucket)->location() == "s3://logs/a" ? 0 : 1;
}
