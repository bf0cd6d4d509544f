// The page of `view`: its data, and in a browser what a click tells.
#include <cstdlib>
#include <fstream>
#include <string>

#include <gtest/gtest.h>

#include "tests/recovery/log_image.h"
#include "tests/support/golden.h"
#include "tests/tools/run_program.h"
#include "tools/cli/view/picture.h"

namespace oncelog::tools {
namespace {

/// Loads a page in a browser without a window and gives the document as it is then.
std::string document_of(const test::TempDirectory& folder, const std::string& page) {
  const std::string out = folder.string() + "/document.html";
  const std::string command = "HOME=" + folder.string() +
                              " chromium --headless --no-sandbox --disable-gpu "
                              "--window-size=1400,1000 --virtual-time-budget=10000 --dump-dom "
                              "file://" +
                              page + " >" + out + " 2>/dev/null";
  EXPECT_EQ(std::system(command.c_str()), 0);  // NOLINT(concurrency-mt-unsafe)
  return read_and_remove(out);
}

/// Kafka's log with two transactions open, as a page with a script of the test behind it.
class ViewPage : public ::testing::Test {
 protected:
  void SetUp() override {
    // NOLINTNEXTLINE(concurrency-mt-unsafe)
    if (std::system("command -v chromium >/dev/null") != 0)
      GTEST_SKIP() << "no browser: install Debian's package chromium";
    const test::GoldenCase golden = test::golden_case("txn-open");
    const std::string partition = (golden.root / golden.partition_directory).string();
    const ProgramRun run = run_program("view " + partition + " -o " + page_);
    ASSERT_EQ(run.exit_code, 0) << run.errors;
  }
  std::string after(const std::string& script) const {
    std::ofstream(page_, std::ios::app)
        << "<script>addEventListener('load', () => setTimeout(() => {" << script
        << "}, 500))</script>";
    return document_of(folder_, page_);
  }

  test::TempDirectory folder_;
  const std::string page_ = folder_.string() + "/page.html";
};

TEST_F(ViewPage, AClickOnAnOpenTransactionTellsWhatItIsAndWhatReleasesIt) {
  const std::string document = after(R"(
      const pill = document.querySelector('[aria-label="open transaction of producer 2"]');
      pill.scrollIntoView();
      const box = pill.getBoundingClientRect();
      document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2).click();)");

  const std::string details = document.substr(document.find("id=\"details\""));
  EXPECT_NE(details.find("<h2>open transaction</h2>"), std::string::npos);
  EXPECT_NE(details.find("<dd>2, epoch 0</dd>"), std::string::npos);
  EXPECT_NE(details.find("<dd>2 to 9</dd>"), std::string::npos);
  EXPECT_NE(details.find("<dd>4 in 2 batches</dd>"), std::string::npos);
  EXPECT_NE(details.find("ABORT, producer 2, epoch 0, coordinator epoch 0"), std::string::npos);
}

TEST_F(ViewPage, AClickOnTheDrawingTellsOfTheBatchThere) {
  // The first batch of the log is the only one of its lane that begins at the left border.
  const std::string document = after(R"(
      const canvas = document.getElementById('log');
      const data = JSON.parse(document.getElementById('data').textContent);
      const lane = data.lanes.findIndex(lane => lane.producerId === 1);
      const box = canvas.getBoundingClientRect();
      canvas.dispatchEvent(new MouseEvent('click', {
        bubbles: true, clientX: box.x + 145, clientY: box.y + 108 + lane * 28 + 14}));)");

  const std::string details = document.substr(document.find("id=\"details\""));
  EXPECT_NE(details.find("<h2>transactional batch</h2>"), std::string::npos);
  EXPECT_NE(details.find("<dd>0 to 1</dd>"), std::string::npos);
  EXPECT_NE(details.find("00000000000000000000.log at byte 0"), std::string::npos);
  EXPECT_NE(details.find("<h2>committed transaction</h2>"), std::string::npos);
}

TEST(Picture, DrawsNeighboursOfALargeLogAsOne) {
  test::LogImage image;
  for (int i = 0; i < 1000; ++i)
    image.add({});
  SimIo io(image.disk());
  const auto loaded = PartitionInspector::open(io.files(), test::LogImage::kDirectory);
  ASSERT_TRUE(loaded.ok());

  const auto whole = make_picture(io.files(), *loaded);
  PictureOptions small;
  small.rows_max = 100;
  const auto merged = make_picture(io.files(), *loaded, small);

  ASSERT_TRUE(whole.ok() && merged.ok());
  EXPECT_EQ(whole->lanes.front().batch_rows, 1000U);
  EXPECT_LE(merged->lanes.front().batch_rows, 120U);
  EXPECT_EQ(merged->batches, 1000);
}

}  // namespace
}  // namespace oncelog::tools
