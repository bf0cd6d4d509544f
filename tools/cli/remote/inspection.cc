// Prints a bucket's logs, and checks their objects against the manifests.
#include "tools/cli/remote/inspection.h"

#include <algorithm>
#include <utility>

#include "tools/cli/remote/bucket.h"
#include "tools/common/cli.h"
#include "tools/common/text.h"

namespace oncelog::tools::remote {
namespace {

std::vector<std::string> segment_keys(const RemoteLog& log) {
  std::vector<std::string> keys;
  if (!log.manifest.ok()) return keys;
  keys.reserve(log.manifest->segments.size());
  for (const RemoteSegment& segment : log.manifest->segments)
    keys.push_back(text("{}/{}.log", prefix_of(log.id), segment.name));
  return keys;
}

void print_logs_json(const Bucket& bucket, Json logs, int code) {
  print_line("{}", to_text(Json::object({{"ok", code == kExitFine},
                                         {"url", bucket.store->location()},
                                         {"logs", std::move(logs)}})));
}

/// The log's faults. A failed request is one too, so that the other logs are still checked.
std::vector<Error> verify_one_log(ObjectStore& store, const RemoteLog& log, Progress& progress) {
  if (!log.manifest.ok()) return {manifest_error(log)};
  std::int64_t reported = 0;
  const auto advance = [&](std::int64_t done, std::int64_t /*total*/) {
    progress.advance(done - std::exchange(reported, done));
  };
  Result<std::vector<Error>> faults = verify_remote_log(store, *log.manifest, advance);
  if (!faults.ok()) return {faults.error()};
  return std::move(faults).value();
}

}  // namespace

Result<int> list_logs(const InspectionArguments& arguments) {
  ONCELOG_TRY_ASSIGN(const Bucket bucket, read_bucket(arguments.bucket, arguments.topics));
  int code = kExitFine;
  Json logs = Json::array();
  for (const RemoteLog& log : bucket.logs) {
    if (!log.manifest.ok()) code = std::max(code, fail(manifest_error(log)));
    if (arguments.json) {
      Json item = describe_as_json(log);
      if (arguments.keys) item.set("keys", Json::array_of(segment_keys(log)));
      logs.push(std::move(item));
    } else if (arguments.keys) {
      for (const std::string& key : segment_keys(log))
        print_line("{}", key);
    } else {
      print_line("{}: {}", prefix_of(log.id), describe(log));
    }
  }
  if (arguments.json) {
    print_logs_json(bucket, std::move(logs), code);
  } else if (!arguments.keys) {
    print_line("{} in {}", count_text(bucket.logs.size(), "log"), bucket.store->location());
  }
  return code;
}

Result<int> verify_logs(const InspectionArguments& arguments) {
  ONCELOG_TRY_ASSIGN(const Bucket bucket, read_bucket(arguments.bucket, arguments.topics));
  ONCELOG_TRY(require_logs(bucket));
  std::int64_t bytes = 0;
  for (const RemoteLog& log : bucket.logs)
    bytes += log.manifest.ok() ? uploaded_bytes(*log.manifest) : 0;
  Progress progress("verifying", bytes);
  int code = kExitFine;
  std::size_t error_count = 0;
  Json logs = Json::array();
  for (const RemoteLog& log : bucket.logs) {
    int log_code = kExitFine;
    Json errors = Json::array();
    for (const Error& error : verify_one_log(*bucket.store, log, progress)) {
      log_code = std::max(log_code, fail(error));
      errors.push(to_string(error));
      ++error_count;
    }
    code = std::max(code, log_code);
    if (arguments.json) {
      Json item = describe_as_json(log);
      item.set("ok", log_code == kExitFine);
      item.set("errors", std::move(errors));
      logs.push(std::move(item));
    } else {
      const char* const failure = log_code == kExitDamaged ? "DAMAGED" : "INCOMPLETE";
      print_line("{}: {}: {}", prefix_of(log.id), log_code == kExitFine ? "ok" : failure,
                 describe(log));
    }
  }
  if (arguments.json) {
    print_logs_json(bucket, std::move(logs), code);
  } else {
    print_line("{}, {}", count_text(bucket.logs.size(), "log"), count_text(error_count, "error"));
  }
  return code;
}

}  // namespace oncelog::tools::remote
