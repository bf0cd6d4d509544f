// Charts as SVG inside a page: lines over two axes, and bars.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace oncelog::html {

struct Axis {
  double from = 0;
  double to = 1;             ///< > from
  bool logarithmic = false;  ///< REQUIRES: from > 0
  std::vector<std::pair<double, std::string>> ticks;
};
/// 0 to at least `most` in quarters, each with `unit` behind its number. `round`: to a number of
/// one digit and zeros.
Axis even_axis(double most, std::string_view unit, bool round);

struct Curve {
  std::string name;
  std::vector<std::pair<double, double>> points;  ///< by x; a curve without points is left out
  // Only for `legend_chart`:
  std::size_t style = 0;                  ///< selects the colour and dash pattern
  std::vector<std::size_t> crosses = {};  ///< indexes of the points to mark with a cross
};
/// `label` says what the chart shows to those who cannot see it. Curves are named at their end.
std::string line_chart(std::string_view label, const Axis& x, const Axis& y,
                       const std::vector<Curve>& curves);
/// The same with a legend, for long names. Curves with few points show each as a dot.
std::string legend_chart(std::string_view label, const Axis& x, const Axis& y,
                         const std::vector<Curve>& curves);

struct Bar {
  std::string name;
  double value = 0;  ///< >= 0; sets the length
  std::string text;  ///< behind the bar
};
std::string bar_chart(std::string_view label, const std::vector<Bar>& bars);

}  // namespace oncelog::html
