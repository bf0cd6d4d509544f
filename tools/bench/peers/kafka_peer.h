// Apache Kafka's log as a peer of `bench compare`: a JVM that runs bench/kafka/LogPeer.java.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "oncelog/result.h"

#include "storage/io/unique_fd.h"
#include "tools/common/json.h"

namespace oncelog::tools::bench {

inline constexpr std::string_view kKafkaIsMissing =
    "Kafka is not measured: --kafka-classpath was not given";

/// Repeats a short run for the JIT compiler, until the rate that it returns is steady. A minimum
/// of 0 means no warm-up.
Status warm_up_jvm(std::int64_t minimum_ms, const std::function<Result<double>()>& run);

/// One JVM serves all runs, so that they share its compiled code. It is idle between them.
class KafkaPeer {
 public:
  /// Starts `java` from PATH and waits until it is ready. Writes its files to `scratch`.
  static Result<std::unique_ptr<KafkaPeer>> start(const std::string& class_path,
                                                  const std::string& scratch,
                                                  std::int64_t value_bytes);
  KafkaPeer(const KafkaPeer&) = delete;
  KafkaPeer& operator=(const KafkaPeer&) = delete;
  ~KafkaPeer();

  /// Sends one request line, as described in LogPeer.java, and returns the response.
  Result<Json> run(const std::string& request);
  /// Kafka's version, such as "4.4.0".
  const std::string& version() const { return version_; }

 private:
  KafkaPeer() = default;
  Status spawn(const std::string& class_path, const std::string& source, const std::string& values);
  /// If the JVM has exited, returns `failure` with the cause from its standard error.
  Result<Json> read_response(std::string_view failure);

  pid_t process_ = -1;
  UniqueFd channel_;  // the JVM's standard input and output
  std::string errors_path_;
  std::string version_;
};

}  // namespace oncelog::tools::bench
