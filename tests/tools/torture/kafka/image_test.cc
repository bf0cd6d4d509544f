// Images of simulated disks.
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/sim.h"

#include "tests/support/directory_image.h"

namespace oncelog::test {
namespace {

TEST(DirectoryImage, HoldsWhatAPowerCutLeftOfASimulatedDisk) {
  const auto disk = std::make_shared<SimDisk>();
  {
    SimIo io(disk);
    ASSERT_TRUE(io.files().make_directory("root").ok());
    ASSERT_TRUE(io.files().make_directory("root/t-0").ok());
    for (const char* const name : {"root/t-0/kept", "root/t-0/lost"}) {
      const auto file = io.files().open(name, OpenMode::kCreate);
      ASSERT_TRUE(file.ok());
      ASSERT_TRUE((*file)->write_at(0, bytes_of("abc")).ok());
      if (std::string(name) != "root/t-0/kept") continue;
      ASSERT_TRUE((*file)->sync().ok());
      ASSERT_TRUE(io.files().sync_directory("root/t-0").ok());
      ASSERT_TRUE(io.files().sync_directory("root").ok());
      ASSERT_TRUE(io.files().sync_directory(".").ok());
    }
  }
  disk->power_cut(PowerCut::kNoneKept, 1);

  SimIo reader(disk);
  const Result<DirectoryImage> image = image_of(reader.files(), "root", "t-0");

  ASSERT_TRUE(image.ok()) << to_string(image.error());
  EXPECT_EQ(image->files, (FileMap{{"kept", bytes_of("abc")}}));
  EXPECT_TRUE(image->root_files.empty());
}

TEST(DirectoryImage, OfAPartitionThatIsNotThereHasNoFiles) {
  const auto disk = std::make_shared<SimDisk>();
  SimIo io(disk);
  ASSERT_TRUE(io.files().make_directory("root").ok());

  const Result<DirectoryImage> image = image_of(io.files(), "root", "t-0");

  ASSERT_TRUE(image.ok());
  EXPECT_TRUE(image->files.empty());
}

}  // namespace
}  // namespace oncelog::test
