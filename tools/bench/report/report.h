// A benchmark's report, and the tables and warnings that its text and HTML forms share.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "oncelog/metrics.h"

#include "tools/bench/measure/histogram.h"
#include "tools/bench/measure/load.h"
#include "tools/bench/report/environment.h"
#include "tools/bench/report/series.h"
#include "tools/bench/report/verdict.h"
#include "tools/common/json.h"

namespace oncelog::tools::bench {

/// "5 s after 1 s of warm-up"
std::string times_text(const LoadTimes& times);
/// Three digits and a unit, such as "43.1 µs" or "1.20 ms"; "-" for kOmitted.
std::string duration_text(double microseconds);
/// The series' rate, or "closed loop".
std::string offered_text(const Series& series);

/// One step of an operation.
struct Step {
  std::string name;
  std::int64_t p50_ns = 0;
  std::int64_t p99_ns = 0;
  std::uint64_t samples = 0;

  /// kOmitted if there are too few samples.
  double p50_us() const;
  double p99_us() const;
};

/// The steps of an append that have samples, in their order.
std::vector<Step> steps_of(const StoreMetrics& metrics);

/// The first row is the header.
using Table = std::vector<std::vector<std::string>>;

struct Report {
  std::string title;  ///< "oncelog bench append"
  Facts options;
  Environment environment;
  std::vector<Series> series;
  std::vector<Step> steps;      ///< may be empty
  bool compares_series = true;  ///< false if they measure different operations
  std::string error;            ///< why a sweep lacks its later rates; empty if it is complete
  Table limits;                 ///< see `check_limits`; may be empty
  std::string limits_verdict;   ///< starts with "passed" if they were met; empty without limits
  Facts workload;               ///< of a loaded report; see `workload_of`
  // The results of a command whose figures are not series.
  std::vector<Contest> contests;
  std::vector<Table> tables;
  std::vector<std::string> notes;
};

/// The report's own contests, and those of its series.
std::vector<Contest> contests_of(const Report& report);
/// A sentence for each contest of two or more sides. A report begins with these.
std::vector<std::string> verdicts_of(const Report& report);
/// Rates, sample counts and percentiles. Empty without series.
Table results_table(const std::vector<Series>& all);
/// The lowest and the highest value that each figure had in a round. Empty if there is one round.
Table spread_table(const std::vector<Series>& all);
/// The medians of the rounds' p50 and p99, and their ratios to the first series of the same rate.
/// Empty if there is one round and nothing to compare.
Table comparison_table(const std::vector<Series>& all);
/// For each name with several rates, a sentence that gives its saturation point.
std::vector<std::string> saturation_notes(const std::vector<Series>& all);
/// Explains the dashes in the tables. Empty if there are none.
std::string omission_note(const std::vector<Series>& all);
/// Those of the environment, the error, and one for each series that did not keep up with its
/// schedule.
std::vector<std::string> warnings_of(const Report& report);

/// Prints an empty line and the aligned rows; nothing if the table is empty.
void print_table(const Table& table);
void print_report(const Report& report);

/// {"min", "p50", "p90", "p99", "p99_9", "p99_99", "max", "mean"} in microseconds. Scripts rely on
/// these keys, so all are present whatever the sample count.
Json latency_json(const Histogram& latency);
/// {"validate": {"p50_us": .., "p99_us": .., "samples": ..}, ..}
Json steps_json(const std::vector<Step>& steps);

}  // namespace oncelog::tools::bench
