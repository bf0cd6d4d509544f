// Charts of the reports: where values lie, and what is written beside them.
#include <string>

#include <gtest/gtest.h>

#include "tools/common/html/chart.h"

namespace oncelog::html {
namespace {

bool contains(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

Axis decades() {
  return {.from = 1, .to = 100, .logarithmic = true, .ticks = {{1, "one"}, {10, "ten"}}};
}

// The plot is 570 wide from 60 on and 186 high from 196 up.
TEST(LineChart, GivesEachPowerOfTenTheSameRoom) {
  const std::string svg = line_chart("growth", decades(), decades(), {{"a", {{1, 1}, {10, 10}}}});

  EXPECT_TRUE(contains(svg, "points=\"60,196 345,103 \"")) << svg;
  EXPECT_TRUE(contains(svg, ">ten</text>")) << svg;
}

TEST(LineChart, KeepsNamesApartThatEndAtOnePlace) {
  const std::string svg =
      line_chart("growth", decades(), decades(), {{"first", {{100, 10}}}, {"second", {{100, 10}}}});

  EXPECT_TRUE(contains(svg, "x=\"638\" y=\"107\" text-anchor=\"start\">first")) << svg;
  EXPECT_TRUE(contains(svg, "x=\"638\" y=\"121\" text-anchor=\"start\">second")) << svg;
}

TEST(LineChart, DrawsOutsideValuesAtTheBorder) {
  const std::string svg = line_chart("growth", decades(), decades(), {{"a", {{0, 1e9}}}});

  EXPECT_TRUE(contains(svg, "points=\"60,10 \"")) << svg;
}

TEST(Charts, SayWhatTheyShow) {
  EXPECT_TRUE(contains(line_chart("a < b", decades(), decades(), {}), "aria-label=\"a &lt; b\""));
  EXPECT_TRUE(
      contains(bar_chart("shares", {{"x", 3, "3 %"}}), "role=\"img\" aria-label=\"shares\""));
}

TEST(EvenAxis, EndsAtARoundNumber) {
  const Axis axis = even_axis(130, " s", true);

  EXPECT_EQ(axis.to, 200);
  ASSERT_EQ(axis.ticks.size(), 5U);
  EXPECT_EQ(axis.ticks[1].second, "50 s");
}

}  // namespace
}  // namespace oncelog::html
