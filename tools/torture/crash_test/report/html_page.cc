// The HTML report, with a timeline that has a row for each file and a column for each operation.
#include <algorithm>
#include <array>
#include <string_view>
#include <utility>
#include <vector>

#include "tools/common/html/page.h"
#include "tools/common/text.h"
#include "tools/torture/crash_test/report/report.h"

namespace oncelog::crash_test {
namespace {

constexpr std::string_view kTimelineStyle = R"(
dd{overflow-wrap:anywhere}pre{white-space:pre-wrap}
.timeline text{font-size:12px}.timeline .row{stroke:var(--line)}
.durable{fill:var(--c4);stroke:var(--c4)}.unsynced{fill:var(--ground);stroke:var(--c0)}
.lost{fill:var(--bad);stroke:var(--bad)}.sync{fill:var(--good);stroke:var(--good)}
.fault{fill:var(--c1);stroke:var(--c1)}.line{fill:var(--c3);stroke:var(--c3)}
.window{stroke-width:3;opacity:.35}.across{opacity:.3}.mark{stroke-width:1.5}
.crash{stroke:var(--bad);stroke-width:2;stroke-dasharray:5 3}
.legend svg{width:14px;height:14px;vertical-align:-2px}
.missing{fill:none;stroke:var(--good);stroke-width:2;stroke-dasharray:3 2}
.timeline text.advice{fill:var(--good);font-weight:600}tr.advice{color:var(--good);font-weight:600}
h1,h2{overflow-wrap:anywhere}.incomplete{color:var(--c1)}summary{cursor:pointer}
tr.lost,tr.fault{color:var(--bad);font-weight:600}
)";

/// The colour of a change shows its fate, and the shape its operation.
std::string mark_svg(EventKind kind, OperationKind operation, double x, double y) {
  std::string_view shape = "m-4.5 0a4.5 4.5 0 1 0 9 0a4.5 4.5 0 1 0-9 0";
  if (operation == OperationKind::kCreate || operation == OperationKind::kLink)
    shape = "m-4-4h8v8h-8z";
  if (operation == OperationKind::kRename) shape = "m-4-5l10 5l-10 5z";
  if (operation == OperationKind::kTruncate) shape = "m4-5l-10 5l10 5z";
  if (operation == OperationKind::kRemove) shape = "m-4-4l8 8m0-8l-8 8";
  if (kind == EventKind::kSync) shape = "m-1.5-7h3v14h-3z";
  if (kind == EventKind::kFault) shape = "m0-6l6 11h-12z";
  if (kind == EventKind::kLine) shape = "m0-5l5 5l-5 5l-5-5z";
  return tools::text(R"(<path class="mark {}" d="M{:.1f} {:.1f}{}"/>)", to_string(kind), x, y,
                     shape);
}

class TimelineChart {
 public:
  /// `missing_syncs` are the paths that must be synced before the last event.
  TimelineChart(const std::vector<TimelineEvent>& events,
                const std::vector<std::string>& missing_syncs)
      : events_(events), missing_syncs_(missing_syncs), rows_(missing_syncs) {
    for (const TimelineEvent& event : events) {
      if (!event.path.empty()) rows_.push_back(event.path);
    }
    std::ranges::sort(rows_);
    rows_.erase(std::unique(rows_.begin(), rows_.end()), rows_.end());
    rows_.insert(rows_.begin(), "");
  }

  std::string svg(std::string_view end_label) const {
    std::string out = tools::text(
        R"(<svg class="timeline" viewBox="0 0 {} {}" role="img" aria-label="Operations by file">)",
        kWidth, bottom() + kRowHeight);
    for (const std::string& row : rows_) {
      out += tools::text(R"(<text x="{}" y="{}" text-anchor="end">{}{}</text>)", kLeft - 8,
                         y_of(row) + 4, html::element("title", html::escaped(row)), label_of(row));
      out += line_svg("row", {kLeft, y_of(row)}, {kRight, y_of(row)});
    }
    for (std::size_t column = 0; column < events_.size(); ++column)
      out += background_svg(column);
    for (std::size_t column = 0; column < events_.size(); ++column) {
      const TimelineEvent& event = events_[column];
      out += html::element(
          "g",
          html::element("title", html::escaped(tools::text("{}: {}", event.number, event.text))) +
              mark_svg(event.kind, event.operation, x_of(column), y_of(event.path)));
    }
    for (const std::string& path : missing_syncs_)
      out += missing_sync_svg(path);
    out += line_svg("crash", {kRight, kTop - 4}, {kRight, bottom()});
    return out + tools::text(R"(<text x="{}" y="12" text-anchor="end">{}</text></svg>)", kRight + 4,
                             end_label);
  }

 private:
  static constexpr double kWidth = 960;
  static constexpr double kLeft = 230;
  static constexpr double kRight = 950;
  static constexpr double kTop = 20;
  static constexpr double kRowHeight = 30;

  struct Point {
    double x = 0;
    double y = 0;
  };

  static std::string line_svg(std::string_view classes, Point from, Point to) {
    return tools::text(R"(<line class="{}" x1="{:.1f}" y1="{:.1f}" x2="{:.1f}" y2="{:.1f}"/>)",
                       classes, from.x, from.y, to.x, to.y);
  }

  std::string missing_sync_svg(const std::string& path) const {
    const double x = kRight - column_width();
    return tools::text(R"(<path class="missing" d="M{:.1f} {:.1f}h6v22h-6z"/>)", x - 3,
                       y_of(path) - 11) +
           tools::text(R"(<text class="advice" x="{:.1f}" y="{:.1f}" text-anchor="end">)"
                       "fsync belongs here</text>",
                       x - 7, y_of(path) - 10);
  }

  /// A long path keeps its end, and the part in which it differs from other rows with that end.
  std::string label_of(const std::string& path) const {
    constexpr std::size_t kPartBytes = 14;
    constexpr std::size_t kContextBytes = 8;
    const auto part = [&](std::size_t begin, std::size_t bytes) {
      return (begin > 0 ? "&hellip;" : "") +
             html::escaped(escape_controls(path.substr(begin, bytes)));
    };
    if (path.empty()) return "printed lines";
    if (path == ".") return ". (working directory)";
    if (path.size() <= 2 * kPartBytes) return part(0, path.size());
    const std::size_t tail = path.size() - 2 * kPartBytes;
    std::size_t difference = path.size();
    for (const std::string& row : rows_) {
      if (!row.ends_with(path.substr(tail))) continue;
      difference =
          std::min(difference,
                   static_cast<std::size_t>(std::ranges::mismatch(path, row).in1 - path.begin()));
    }
    if (difference == path.size()) return part(tail, 2 * kPartBytes);
    return part(difference - std::min(difference, kContextBytes), kPartBytes) +
           part(tail + kPartBytes, kPartBytes);
  }

  double bottom() const { return kTop + kRowHeight * static_cast<double>(rows_.size()); }
  double column_width() const { return (kRight - kLeft) / static_cast<double>(events_.size()); }
  double x_of(std::size_t column) const {
    return kLeft + column_width() * (static_cast<double>(column) + 0.5);
  }
  double y_of(const std::string& path) const {
    const auto row = std::ranges::lower_bound(rows_, path) - rows_.begin();
    return kTop + kRowHeight * (static_cast<double>(row) + 0.5);
  }

  /// The time for which a change is unsynced, a rule across all rows, and the axis.
  std::string background_svg(std::size_t column) const {
    const TimelineEvent& event = events_[column];
    const double x = x_of(column);
    const std::string kind(to_string(event.kind));
    std::string out;
    if (event.synced_by > 0) {
      const auto sync =
          std::ranges::lower_bound(events_, event.synced_by, {}, &TimelineEvent::number);
      const double end = std::min(x_of(static_cast<std::size_t>(sync - events_.begin())), kRight);
      out += line_svg("window " + kind, {x, y_of(event.path)}, {end, y_of(event.path)});
    }
    if (event.path.empty()) out += line_svg("across " + kind, {x, kTop}, {x, bottom()});
    const bool follows_gap = column > 0 && events_[column - 1].number + 1 != event.number;
    if (follows_gap) {
      out += tools::text(R"(<text x="{:.1f}" y="{}" text-anchor="middle">&hellip;</text>)",
                         x - column_width() / 2, kTop - 4);
    }
    if (events_.size() <= 20 || (events_.size() - 1 - column) % 5 == 0) {
      out += tools::text(R"(<text x="{:.1f}" y="{}" text-anchor="middle">{}</text>)", x,
                         bottom() + 14, event.number);
    }
    return out;
  }

  const std::vector<TimelineEvent>& events_;
  const std::vector<std::string>& missing_syncs_;
  std::vector<std::string> rows_;  // sorted paths; the first is empty, for the lines
};

std::string legend_html() {
  constexpr auto kLegend = std::to_array<std::pair<EventKind, std::string_view>>(
      {{EventKind::kDurable, "durable change"},
       {EventKind::kUnsynced, "unsynced change"},
       {EventKind::kLost, "lost or torn change"},
       {EventKind::kSync, "sync"},
       {EventKind::kLine, "acknowledgement"},
       {EventKind::kFault, "injected fault"}});
  constexpr auto kShapes = std::to_array<std::pair<OperationKind, std::string_view>>(
      {{OperationKind::kWrite, "write"},
       {OperationKind::kCreate, "create or link"},
       {OperationKind::kRename, "rename"},
       {OperationKind::kTruncate, "truncate"},
       {OperationKind::kRemove, "remove"}});
  const auto entry = [](EventKind kind, OperationKind operation, std::string_view label) {
    return tools::text(R"(<span><svg viewBox="0 0 14 14">{}</svg>{}</span>)",
                       mark_svg(kind, operation, 7, 7), label);
  };
  std::string out = R"(<p class="legend">)";
  for (const auto& [kind, label] : kLegend)
    out += entry(kind, OperationKind::kWrite, label);
  out += R"(</p><p class="legend">)";
  for (const auto& [operation, label] : kShapes)
    out += entry(EventKind::kDurable, operation, label);
  return out + "<span>A bar follows each change until it is durable.</span></p>";
}

std::string timeline_html(const std::vector<TimelineEvent>& events,
                          const std::vector<std::string>& missing_syncs,
                          std::string_view end_label) {
  if (events.empty()) return {};
  std::string out = TimelineChart(events, missing_syncs).svg(end_label) + legend_html() +
                    "<details><summary>Operations</summary>"
                    "<table><tr><th>Number</th><th>Operation</th><th>State</th></tr>";
  for (const TimelineEvent& event : events) {
    for (const std::string& path : missing_syncs) {
      if (&event != &events.back()) break;
      out += tools::text(R"(<tr class="advice"><td></td><td>fsync {}</td><td>missing</td></tr>)",
                         html::escaped(path));
    }
    out += tools::text(R"(<tr class="{0}"><td>{1}</td><td>{2}</td><td>{3}</td></tr>)",
                       to_string(event.kind), event.number, html::escaped(event.text),
                       event.synced_by > 0 ? to_string(event.kind) : "");
  }
  return out + "</table></details>";
}

std::string fact_html(std::string_view name, std::string_view value) {
  if (value.empty()) return {};
  return html::element("dt", name) + html::element("dd", html::escaped(value));
}

std::string failure_headline(const CheckFailure& failure) {
  if (!failure.is_repeatable) return "The check is not repeatable";
  if (!failure.diagnosis || failure.diagnosis->causes.empty()) return failure.what;
  const Cause& cause = failure.diagnosis->causes.back();
  return escape_controls(cause.operation + ' ' + cause.problem);
}

std::string page_headline(const Report& report) {
  const TestResult& result = report.result;
  if (result.failure() != nullptr) return failure_headline(*result.failure());
  if (result.interrupted) return "The run was interrupted";
  if (!result.gaps.empty()) return "The run is incomplete";
  return result.failures.empty() ? "Every checked state passed" : "Every cause is in the baseline";
}

std::string failure_html(const Report& report, const CheckFailure& failure) {
  std::string out;
  if (&failure != report.result.failure()) {
    out = html::element("h2", (failure.is_in_baseline ? "In the baseline: " : "") +
                                  html::escaped(failure_headline(failure)));
  }
  out += tools::text(R"(<p class="verdict{}">{}</p>)", failure.is_in_baseline ? "" : " bad",
                     html::escaped(failure.what + ": " + failure.crash));
  for (const std::string& text : {report.diagnosis(failure), failure.output}) {
    if (!text.empty()) out += html::element("pre", html::escaped(text));
  }
  std::vector<std::string> missing_syncs;
  if (failure.diagnosis && failure.diagnosis->is_minimal) {
    for (const Cause& cause : failure.diagnosis->causes) {
      if (!cause.missing_sync.empty()) missing_syncs.push_back(cause.missing_sync);
    }
  }
  return out + timeline_html(failure.timeline, missing_syncs, "power loss") +
         html::element("dl", fact_html("id", failure.id) +
                                 fact_html("repeat it with", report.repeat_command(failure)));
}

}  // namespace

std::string html_page(const Report& report) {
  const TestResult& result = report.result;
  std::string body =
      html::element("p", "oncelog torture run: " + report.method() +
                             (result.failures.size() > 1
                                  ? tools::text("; {} distinct failures", result.failures.size())
                                  : ""));
  for (const Gap& gap : result.gaps) {
    body += tools::text(R"(<p class="verdict incomplete">Incomplete: {}; {}.</p>)",
                        html::escaped(gap.reason), html::escaped(report.advice(gap)));
  }
  for (const bool is_in_baseline : {false, true}) {
    for (const CheckFailure& failure : result.failures) {
      if (failure.is_in_baseline == is_in_baseline) body += failure_html(report, failure);
    }
  }
  if (result.failures.empty()) body += timeline_html(result.timeline, {}, "end");
  std::string facts;
  for (const std::string& entry : report.unused_baseline())
    facts += fact_html("in the baseline, but not found", entry);
  for (const std::string& warning : result.warnings)
    facts += fact_html("warning", warning);
  facts += fact_html("workload", report.options.workload) +
           fact_html("check", report.options.check) +
           fact_html("crash states",
                     tools::text("{} in {:.1f} s, {} with acknowledged lines", result.states,
                                 result.seconds, result.states_with_lines)) +
           fact_html("covered", report.coverage()) + fact_html("not crashed", report.setup_note());
  body += html::element("h2", "The run") + html::element("dl", facts);
  return html::page(page_headline(report), body, kTimelineStyle);
}

}  // namespace oncelog::crash_test
