// The copy-on-write file system, compared with the real one.
#include <random>
#include <span>

#include "tests/tools/writes/broker_directory.h"
#include "tools/common/overlay_file_system.h"
#include "tools/common/system_files.h"

namespace oncelog::tools {
namespace {

/// Applies random operations to a directory, and describes every result.
std::string random_file_history(FileSystem& files, const std::string& directory, unsigned seed) {
  std::mt19937 random(seed);
  const auto below = [&](unsigned end) { return static_cast<unsigned>(random() % end); };
  std::string history;
  for (int step = 0; step < 200; ++step) {
    const std::string path = text("{}/{}", directory, below(3));
    const unsigned operation = below(12);
    if (operation == 0) history += text("{}", files.unlink(path).ok());
    if (operation == 1)
      history += text("{}", files.rename(path, text("{}/{}", directory, below(3))).ok());
    const auto entries = files.list(directory).value();
    for (const DirEntry& entry : entries)
      history += entry.name;
    const auto file =
        files.open(path, operation == 2 ? OpenMode::kCreateExclusive : OpenMode::kCreate);
    if (!file.ok()) continue;
    std::string bytes(below(40), 'x');
    for (char& byte : bytes)
      byte = static_cast<char>('a' + below(26));
    EXPECT_TRUE((operation < 5 ? (*file)->truncate(below(150))
                               : (*file)->write_at(below(120), std::as_bytes(std::span(bytes))))
                    .ok());
    bytes.assign(below(200), '?');
    bytes.resize((*file)->read_at(below(60), std::as_writable_bytes(std::span(bytes))).value());
    history += text(" {} {}\n", files.stat(path).value().size, bytes);
  }
  return history;
}

TEST_F(BrokerDirectory, TheOverlayBehavesLikeTheDiskWithoutChangingIt) {
  const auto io = system_io().value();
  const std::string directory = std::filesystem::absolute("files");
  std::filesystem::create_directory(directory);
  for (unsigned seed = 0; seed < 10; ++seed) {
    const Tree before = tree();
    OverlayFileSystem overlay(io->files(), {.memory_bytes_max = 1000});

    const std::string previewed = random_file_history(overlay, directory, seed);

    EXPECT_EQ(differences(before, tree()), "");
    EXPECT_EQ(previewed, random_file_history(io->files(), directory, seed)) << "seed " << seed;
  }
}

TEST_F(BrokerDirectory, TheOverlayRenamesADirectoryWithItsFiles) {
  const auto io = system_io().value();
  const std::string from = std::filesystem::absolute("data/orders-0");
  OverlayFileSystem overlay(io->files(), {});

  ASSERT_TRUE(overlay.rename(from, from + "x").ok());

  EXPECT_FALSE(overlay.stat(from + "/partition.metadata").ok());
  EXPECT_EQ(overlay.list(from + "x").value().size(), io->files().list(from).value().size());
}

}  // namespace
}  // namespace oncelog::tools
