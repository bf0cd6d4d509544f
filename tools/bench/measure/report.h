// What a measuring command found out, and its forms: text, JSON, an HTML page.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/metrics.h"
#include "oncelog/result.h"

#include "tools/bench/measure/histogram.h"
#include "tools/bench/measure/load.h"
#include "tools/common/json.h"

namespace oncelog::tools::bench {

/// A part of what was measured that has its own curve: "appends", "fetches", an engine's name.
struct Measured {
  std::string name;
  LoadResult result;
};

/// "5 s after 1 s of warm-up"
std::string times_text(const LoadTimes& times);

/// One step of an operation.
struct Step {
  std::string name;
  std::int64_t p50_ns = 0;
  std::int64_t p99_ns = 0;
  std::uint64_t samples = 0;
};

/// The steps of an append that were met, in their order.
std::vector<Step> steps_of(const StoreMetrics& metrics);

struct Report {
  std::string title;                                         ///< "oncelog bench append"
  std::vector<std::pair<std::string, std::string>> options;  ///< what ran, for people
  std::vector<Measured> measured;                            ///< at least one
  std::vector<Step> steps;                                   ///< may be empty
};

/// {"p50": .., "p90": .., "p99": .., "p99_9": .., "p99_99": .., "max": .., "mean": ..},
/// microseconds.
Json latency_json(const Histogram& latency);
/// {"validate": {"p50_us": .., "p99_us": .., "samples": ..}, ..}
Json steps_json(const std::vector<Step>& steps);

/// Prints rates, percentiles and steps.
void print_report(const Report& report);
/// Latency by percentile, throughput over time, the steps as bars.
std::string to_html(const Report& report);

/// Where a command writes what it measured, besides standard output; empty: nowhere.
struct ReportFiles {
  std::string hdr;   ///< percentiles of the first part, for HdrHistogram's plotters
  std::string html;  ///< the page
};
/// Replaces the files. kIo when one cannot be written.
Status write_files(const Report& report, const ReportFiles& files);

}  // namespace oncelog::tools::bench
