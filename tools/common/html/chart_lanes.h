// Rows of marks under a chart of chart.h, which share its horizontal axis.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tools/common/html/chart.h"

namespace oncelog::html {

struct Lane {
  std::string name;
  std::vector<std::pair<double, std::string>> marks;  ///< the place on the axis, and a tooltip
};

std::string lane_chart(std::string_view label, const Axis& x, const std::vector<Lane>& lanes);

}  // namespace oncelog::html
