// Collects the input lines of `produce` into batches, and appends them one after another.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "oncelog/control_record.h"
#include "oncelog/io.h"
#include "oncelog/log.h"
#include "oncelog/record_batch.h"
#include "oncelog/result.h"

#include "tools/common/line_reader.h"
#include "tools/common/partition/record_parser.h"

namespace oncelog::tools {

inline constexpr std::int64_t kProduceBatchRecordsMax = 1'000'000;

struct LineAppenderOptions {
  InputFormat format = InputFormat::kText;
  std::string key_separator = {};
  /// Of the first batch. Later ones continue its sequences.
  RecordBatchOptions batch = {};
  std::int64_t batch_records_max = kProduceBatchRecordsMax;
  /// The limit of a broker's topic, which the log's own settings may lack.
  std::int64_t topic_bytes_max = INT32_MAX;
  /// If set, a line without a key is an error, and this advice ends its message.
  std::optional<std::string> missing_key_advice = {};
  /// Otherwise such a timestamp is refused as seconds, unless its line has an offset.
  bool allows_ten_digit_timestamps = false;
};

/// The records that the log has acknowledged.
struct Produced {
  ProducerIdentity producer;
  std::int64_t records = 0;
  Offset first_offset = kNoOffset;
  Offset last_offset = kNoOffset;
  Offset marker_offset = kNoOffset;
  bool is_committed = false;
};

Error missing_key_error(std::int64_t line, const std::string& advice);

/// A batch ends at 90% of the smaller of max.message.bytes and segment.bytes, or 10 ms after its
/// first line if no input is ready. A batch is appended only after the previous one has
/// succeeded, so a failure leaves no gap.
///
/// LIFETIME  borrows the descriptor, the log and `io`.
/// THREADS  within `run`, a second thread appends a full batch while the caller parses the next.
///   Until it is joined, only that thread uses `produced_` and `appended_`.
class LineAppender {
 public:
  LineAppender(int input_fd, Log& log, Io& io, LineAppenderOptions options);
  LineAppender(const LineAppender&) = delete;
  LineAppender& operator=(const LineAppender&) = delete;
  ~LineAppender() = default;

  /// Appends all input. Stores the records before an invalid line, so that a retry can start there.
  ///
  /// Errors:
  /// - kPolicyViolation: a line lacks a required key.
  /// - Those of `RecordParser::next`.
  /// - Those of `Log::append`, with the input lines of the batch.
  Status run();
  /// Errors: those of `Log::append`.
  Status end_transaction(ControlType type);

  const Produced& produced() const { return produced_; }
  std::vector<std::string> warnings() const { return parser_.warnings(); }

 private:
  struct OpenBatch {
    RecordBatchBuilder builder;
    std::int64_t deadline_ns = 0;
    std::int64_t first_line = 0;
    std::int64_t last_line = 0;
    std::int64_t headers = 0;
  };

  Status add_lines();
  bool has_room(const OpenBatch& batch, const RecordInput& record) const;
  void add(const RecordInput& record);
  Status end_batch_if_input_is_idle();
  /// Waits for the previous batch, and drops this one if that has failed.
  Status end_batch(bool in_background = false);
  Status append(OpenBatch batch);

  Log& log_;
  Clock& clock_;
  const bool has_threads_;
  LineAppenderOptions options_;
  const std::size_t batch_bytes_max_;
  LineReader lines_;
  RecordParser parser_;
  std::optional<OpenBatch> batch_;
  Produced produced_;
  std::thread appending_;
  Status appended_;  // the result of `appending_`
};

}  // namespace oncelog::tools
