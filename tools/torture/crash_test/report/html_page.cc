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
tr.lost,tr.fault{color:var(--bad);font-weight:600}
)";

std::string mark_svg(EventKind kind, double x, double y) {
  std::string_view shape = "m-4 0a4 4 0 1 0 8 0a4 4 0 1 0-8 0";
  if (kind == EventKind::kLost) shape = "m-6 0a6 6 0 1 0 12 0a6 6 0 1 0-12 0";
  if (kind == EventKind::kSync) shape = "m-1.5-7h3v14h-3z";
  if (kind == EventKind::kFault) shape = "m0-6l6 11h-12z";
  if (kind == EventKind::kLine) shape = "m0-5l5 5l-5 5l-5-5z";
  return tools::text(R"(<path class="mark {}" d="M{:.1f} {:.1f}{}"/>)", to_string(kind), x, y,
                     shape);
}

class TimelineChart {
 public:
  explicit TimelineChart(const std::vector<TimelineEvent>& events) : events_(events) {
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
              mark_svg(event.kind, x_of(column), y_of(event.path)));
    }
    out += line_svg("crash", {kRight, kTop - 4}, {kRight, bottom()});
    return out + tools::text(R"(<text x="{}" y="12" text-anchor="end">{}</text></svg>)", kRight + 4,
                             end_label);
  }

 private:
  static constexpr double kWidth = 960;
  static constexpr double kLeft = 230;
  static constexpr double kRight = 950;
  static constexpr double kTop = 20;
  static constexpr double kRowHeight = 24;

  struct Point {
    double x = 0;
    double y = 0;
  };

  static std::string line_svg(std::string_view classes, Point from, Point to) {
    return tools::text(R"(<line class="{}" x1="{:.1f}" y1="{:.1f}" x2="{:.1f}" y2="{:.1f}"/>)",
                       classes, from.x, from.y, to.x, to.y);
  }

  static std::string label_of(const std::string& path) {
    constexpr std::size_t kLabelBytesMax = 30;
    if (path.empty()) return "printed lines";
    if (path == ".") return ". (working directory)";
    if (path.size() <= kLabelBytesMax) return html::escaped(path);
    return "&hellip;" + html::escaped(escape_controls(path.substr(path.size() - kLabelBytesMax)));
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
  std::vector<std::string> rows_;  // sorted paths; the first is empty, for the lines
};

std::string timeline_html(const TestResult& result) {
  constexpr auto kLegend = std::to_array<std::pair<EventKind, std::string_view>>(
      {{EventKind::kDurable, "durable change"},
       {EventKind::kUnsynced, "unsynced change"},
       {EventKind::kLost, "lost or torn change"},
       {EventKind::kSync, "sync"},
       {EventKind::kLine, "acknowledgement"},
       {EventKind::kFault, "injected fault"}});
  std::string out = html::element("h2", "Timeline") +
                    TimelineChart(result.timeline).svg(result.failure ? "power loss" : "end") +
                    R"(<p class="legend">)";
  for (const auto& [kind, label] : kLegend) {
    out += tools::text(R"(<span><svg viewBox="0 0 14 14">{}</svg>{}</span>)", mark_svg(kind, 7, 7),
                       label);
  }
  out += "</p><p>A bar follows each change until it is durable.</p>" +
         html::element("h2", "Operations") +
         "<table><tr><th>Number</th><th>Operation</th><th>State</th></tr>";
  for (const TimelineEvent& event : result.timeline) {
    out += tools::text(R"(<tr class="{0}"><td>{1}</td><td>{2}</td><td>{3}</td></tr>)",
                       to_string(event.kind), event.number, html::escaped(event.text),
                       event.synced_by > 0 ? to_string(event.kind) : "");
  }
  return out + "</table>";
}

std::string fact_html(std::string_view name, std::string_view value) {
  if (value.empty()) return {};
  return html::element("dt", name) + html::element("dd", html::escaped(value));
}

}  // namespace

std::string html_page(const Report& report) {
  const TestResult& result = report.result;
  std::string body = R"(<p class="verdict good">Every checked state passed.</p>)";
  if (result.failure) {
    body = R"(<p class="verdict bad">)" +
           html::escaped(result.failure->what + ": " + result.failure->crash) + "</p>";
    for (const std::string& text : {result.failure->output, report.diagnosis()}) {
      if (!text.empty()) body += html::element("pre", html::escaped(text));
    }
  }
  std::string facts;
  for (const std::string& warning : result.warnings)
    facts += fact_html("warning", warning);
  facts += fact_html("workload", report.options.workload) +
           fact_html("check", report.options.check) +
           fact_html("crash states",
                     tools::text("{} in {:.1f} s, {} with acknowledged lines", result.states,
                                 result.seconds, result.states_with_lines)) +
           fact_html("covered", report.coverage()) +
           fact_html("repeat it with", report.repeat_command());
  body += html::element("dl", facts);
  if (!result.timeline.empty()) body += timeline_html(result);
  return html::page("oncelog torture run: " + report.method(), body, kTimelineStyle);
}

}  // namespace oncelog::crash_test
