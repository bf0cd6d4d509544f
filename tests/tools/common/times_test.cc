// Dates and times as text, and the arguments of options for a point in time.
#include "tools/common/times.h"

#include <optional>
#include <string>

#include <gtest/gtest.h>

#include "storage/internal/date_time.h"

namespace oncelog::tools {
namespace {

constexpr TimestampMs kFirstOfMay2024Ms = 1'714'521'600'000;

TEST(DateTime, AcceptsRfc3339AndTheOutputOfDate) {
  for (const char* const text :
       {"2024-05-01", "2024-05-01T00:00", "2024-05-01t00:00:00z", "2024-05-01T00:00:00+00:00",
        "2024-05-01T00:00:00+0000", "2024-05-01T05:30+05:30", "2024-04-30 16:00:00-0800",
        "2024-05-01 02:00:00 +0200", "2024-05-01T02:00:00,000000000+02:00", "2024-05-01T02:00+02",
        "2024-04-30T23:59:60Z"})
    EXPECT_EQ(parse_date_time(text), kFirstOfMay2024Ms) << text;
  EXPECT_EQ(parse_date_time("1969-12-31"), -86'400'000);
}

TEST(DateTime, TruncatesAFractionToMilliseconds) {
  EXPECT_EQ(parse_date_time("2023-11-14 23:43:20.0419+01:30"), 1'700'000'000'041);
  EXPECT_EQ(parse_date_time("2024-05-01T00:00:00.5"), kFirstOfMay2024Ms + 500);
}

TEST(DateTime, RefusesImpossibleAndAmbiguousText) {
  for (const char* const text :
       {"", "86400", "2023-02-29", "2024-05-45", "2024-13-01", "01/02/2024", "01-02-2024",
        "2024-01-01x", "2024-05-01-05", "2024-05-01T", "2024-05-01T12", "2024-01-01T24:00",
        "2024-01-01T10:60", "2024-01-01T10:00.5", "2024-01-01T10:00:00.", "2024-01-01T10:00:00 CET",
        "2024-01-01T10:00:00 PM", "2024-01-01T10:00:00+2", "2024-01-01T10:00-30"})
    EXPECT_EQ(parse_date_time(text), std::nullopt) << text;
  EXPECT_EQ(parse_date_time(std::string("2024-05-01\0x", 12)), std::nullopt);
}

TEST(TimeArguments, AreZeroOrThirteenDigitsOrADate) {
  EXPECT_EQ(TimeArgument{}.parse("--at").value(), std::nullopt);
  EXPECT_EQ(TimeArgument{"0"}.parse("--at").value(), 0);
  EXPECT_EQ(TimeArgument{"0000000012001"}.parse("--at").value(), 12'001);
  EXPECT_EQ(TimeArgument{"1714521600000"}.parse("--at").value(), kFirstOfMay2024Ms);
  EXPECT_EQ(TimeArgument{"2024-05-01"}.parse("--at").value(), kFirstOfMay2024Ms);
}

TEST(TimeArguments, RefuseOtherUnitsAndTimesBefore1970) {
  for (const char* const value :
       {"", "-1", "-171452160000", "3600", "20240501", "1714521600", "1714521600.5", "202405011200",
        "20240501120000", "1714521600000000", "99999999999999999999", "1969-12-31", "24-05-01"})
    EXPECT_FALSE(TimeArgument{value}.parse("--at").ok()) << value;
  EXPECT_EQ(TimeArgument{"1714521600"}.parse("--at").error().message,
            "--at must be 13 digits of ms since 1970 or a time like 2024-05-01T12:00:00Z, not "
            "1714521600, which as ms would be 1970-01-20T20:15:21.600Z");
}

}  // namespace
}  // namespace oncelog::tools
