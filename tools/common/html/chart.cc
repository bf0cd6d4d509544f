// Drawing: places on axes, grid, curves and their names, bars.
#include "tools/common/html/chart.h"

#include <algorithm>
#include <cmath>
#include <cstddef>

#include "tools/common/html/chart_lanes.h"
#include "tools/common/html/page.h"

namespace oncelog::html {
namespace {

constexpr double kWidth = 720;
constexpr double kHeight = 220;
constexpr double kLeft = 60;
constexpr double kRight = 90;
constexpr double kTop = 10;
constexpr double kBottom = 24;
constexpr double kNameHeight = 14;
constexpr std::size_t kColours = 5;

/// At least `value`, with one digit that can be halved twice without many decimals.
double round_up(double value) {
  if (value <= 0) return 1;
  const double power = std::pow(10, std::floor(std::log10(value)));
  for (const double step : {1.0, 2.0, 3.0, 4.0, 6.0, 8.0}) {
    if (step * power >= value) return step * power;
  }
  return 10 * power;
}

std::string attribute(std::string_view name, double value) {
  return ' ' + std::string(name) + "=\"" + number(value) + '"';
}

std::string open_svg(std::string_view label, double height) {
  return "<svg viewBox=\"0 0 " + number(kWidth) + ' ' + number(height) +
         "\" role=\"img\" aria-label=\"" + escaped(label) + "\">";
}

std::string text_at(double x, double y, std::string_view anchor, std::string_view text) {
  return "<text" + attribute("x", x) + attribute("y", y) + " text-anchor=\"" + std::string(anchor) +
         "\">" + escaped(text) + "</text>";
}

/// Where a value lies on an axis, 0..1.
double place(const Axis& axis, double value) {
  const double inside = std::clamp(value, axis.from, axis.to);
  if (axis.logarithmic) return std::log(inside / axis.from) / std::log(axis.to / axis.from);
  return (inside - axis.from) / (axis.to - axis.from);
}

double x_of(const Axis& axis, double value) {
  return kLeft + (kWidth - kLeft - kRight) * place(axis, value);
}

double y_of(const Axis& axis, double value) {
  return kHeight - kBottom - (kHeight - kBottom - kTop) * place(axis, value);
}

std::string grid(const Axis& x, const Axis& y) {
  std::string out;
  for (const auto& [value, name] : y.ticks) {
    const double at = y_of(y, value);
    out += "<line" + attribute("x1", kLeft) + attribute("x2", kWidth - kRight) +
           attribute("y1", at) + attribute("y2", at) + " stroke=\"var(--line)\"/>" +
           text_at(kLeft - 8, at + 4, "end", name);
  }
  for (const auto& [value, name] : x.ticks)
    out += text_at(x_of(x, value), kHeight - 6, "middle", name);
  return out;
}

std::string colour(std::size_t index) {
  return "var(--c" + std::to_string(index % kColours) + ")";
}

struct CurveName {
  std::string name;
  double x = 0;
  double y = 0;
};

/// Names at the curves' ends, moved down where they would cover each other: no legend to look up.
std::string names_of(std::vector<CurveName> names) {
  std::sort(names.begin(), names.end(),
            [](const CurveName& a, const CurveName& b) { return a.y < b.y; });
  std::string out;
  double free = 0;
  for (const CurveName& name : names) {
    const double y = std::max(name.y, free);
    out += text_at(name.x + 8, y + 4, "start", name.name);
    free = y + kNameHeight;
  }
  return out;
}

std::string polyline_points(const Axis& x, const Axis& y, const Curve& curve) {
  std::string points;
  for (const auto& [along, up] : curve.points)
    points += number(x_of(x, along)) + ',' + number(y_of(y, up)) + ' ';
  return points;
}

/// Once the colours repeat, a dash pattern keeps the curves apart.
std::string styled_line(std::size_t style, const std::string& points) {
  const std::string dashes = std::to_string(2 * (style / kColours));
  return "<polyline fill=\"none\" stroke-width=\"1.5\" stroke-linejoin=\"round\" stroke=\"" +
         colour(style) + "\" stroke-dasharray=\"" + dashes + "\" points=\"" + points + "\"/>";
}

std::string point_marks(const Axis& x, const Axis& y, const Curve& curve) {
  constexpr std::size_t kDottedPointsMax = 16;
  std::string out;
  for (std::size_t i = 0; i < curve.points.size(); ++i) {
    const double at_x = x_of(x, curve.points[i].first);
    const double at_y = y_of(y, curve.points[i].second);
    if (std::ranges::count(curve.crosses, i) > 0) {
      out += "<path class=\"cross\" stroke-width=\"2.5\" stroke=\"" + colour(curve.style) +
             "\" d=\"M" + number(at_x - 5) + ' ' + number(at_y - 5) + "l10 10m0 -10l-10 10\"/>";
    } else if (curve.points.size() <= kDottedPointsMax) {
      out += "<circle r=\"2.5\"" + attribute("cx", at_x) + attribute("cy", at_y) + " fill=\"" +
             colour(curve.style) + "\"/>";
    }
  }
  return out;
}

}  // namespace

Axis even_axis(double most, std::string_view unit, bool round) {
  Axis axis;
  axis.to = round ? round_up(most) : std::max(most, 1e-9);
  for (int i = 0; i <= 4; ++i) {
    const double value = axis.to * i / 4;
    axis.ticks.emplace_back(value, number(value) + std::string(unit));
  }
  return axis;
}

std::string line_chart(std::string_view label, const Axis& x, const Axis& y,
                       const std::vector<Curve>& curves) {
  std::string out = open_svg(label, kHeight) + grid(x, y);
  std::vector<CurveName> names;
  for (std::size_t i = 0; i < curves.size(); ++i) {
    if (curves[i].points.empty()) continue;
    out += "<polyline fill=\"none\" stroke-width=\"2\" stroke=\"" + colour(i) + "\" points=\"" +
           polyline_points(x, y, curves[i]) + "\"/>";
    const auto& [last_along, last_up] = curves[i].points.back();
    names.push_back({curves[i].name, x_of(x, last_along), y_of(y, last_up)});
  }
  return out + names_of(std::move(names)) + "</svg>";
}

std::string legend_chart(std::string_view label, const Axis& x, const Axis& y,
                         const std::vector<Curve>& curves) {
  std::string legend = "<div class=\"legend\">";
  std::string plot = open_svg(label, kHeight) + grid(x, y);
  for (const Curve& curve : curves) {
    if (curve.points.empty()) continue;
    legend += "<span><svg viewBox=\"0 0 16 6\" aria-hidden=\"true\">" +
              styled_line(curve.style, "0,3 16,3") + "</svg>" + escaped(curve.name) + "</span>";
    plot += styled_line(curve.style, polyline_points(x, y, curve)) + point_marks(x, y, curve);
  }
  return legend + "</div>" + plot + "</svg>";
}

std::string lane_chart(std::string_view label, const Axis& x, const std::vector<Lane>& lanes) {
  constexpr double kRow = 30;
  std::string out = open_svg(label, kRow * static_cast<double>(lanes.size()));
  double y = 0;
  for (const Lane& lane : lanes) {
    out += text_at(kLeft, y + 13, "start", lane.name) + "<line" + attribute("x1", kLeft) +
           attribute("x2", kWidth - kRight) + attribute("y1", y + 23) + attribute("y2", y + 23) +
           " stroke=\"var(--line)\"/>";
    for (const auto& [at, tooltip] : lane.marks) {
      out += "<rect class=\"mark\" width=\"3\" height=\"10\" fill=\"var(--c3)\"" +
             attribute("x", x_of(x, at) - 1.5) + attribute("y", y + 18) + '>' +
             element("title", escaped(tooltip)) + "</rect>";
    }
    y += kRow;
  }
  return out + "</svg>";
}

std::string bar_chart(std::string_view label, const std::vector<Bar>& bars) {
  constexpr double kRow = 22;
  constexpr double kNames = 130;
  constexpr double kTexts = 140;
  double most = 0;
  for (const Bar& bar : bars)
    most = std::max(most, bar.value);
  most = round_up(most);
  std::string out = open_svg(label, kRow * static_cast<double>(bars.size()));
  double y = 0;
  for (const Bar& bar : bars) {
    const double width = std::max((kWidth - kNames - kTexts) * bar.value / most, 1.0);
    out += text_at(kNames - 8, y + 15, "end", bar.name) + "<rect" + attribute("x", kNames) +
           attribute("y", y + 4) + " height=\"14\" rx=\"2\"" + attribute("width", width) +
           " fill=\"var(--c0)\"/>" + text_at(kNames + width + 6, y + 15, "start", bar.text);
    y += kRow;
  }
  return out + "</svg>";
}

}  // namespace oncelog::html
