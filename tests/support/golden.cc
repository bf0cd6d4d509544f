// Finding, loading and copying golden cases.
#include "tests/support/golden.h"

#include <algorithm>
#include <fstream>

#include <nlohmann/json.hpp>

#include "tests/source_dir.h"

namespace oncelog::test {
namespace {

namespace fs = std::filesystem;

std::vector<fs::path> directories_in(const fs::path& parent) {
  std::vector<fs::path> out;
  for (const fs::directory_entry& entry : fs::directory_iterator(parent)) {
    if (entry.is_directory()) out.push_back(entry.path());
  }
  std::sort(out.begin(), out.end());
  return out;
}

GoldenCase load_case(const fs::path& root) {
  GoldenCase golden;
  golden.name = root.filename().string();
  golden.root = root;
  nlohmann::json expect;
  std::ifstream(root / "expect.json") >> expect;
  golden.partition_directory = expect.at("dir").get<std::string>();
  golden.expected = std::make_shared<const nlohmann::json>(std::move(expect));
  return golden;
}

std::vector<GoldenCase> load_cases(const fs::path& parent) {
  std::vector<GoldenCase> out;
  for (const fs::path& path : directories_in(parent))
    out.push_back(load_case(path));
  return out;
}

}  // namespace

std::string GoldenCase::config(const std::string& key, const std::string& otherwise) const {
  return expect().at("config").value(key, otherwise);
}

std::int64_t GoldenCase::now_ms() const {
  return expect().at("nowMs").get<std::int64_t>();
}

DirectoryImage GoldenCase::image() const {
  DirectoryImage out = read_image(root, partition_directory);
  if (!expect().contains("base")) return out;
  const fs::path base = root.parent_path() / expect().at("base").get<std::string>();
  for (const auto& [file, bytes] : read_files(base / partition_directory)) {
    if (expect().at("files").contains(file)) out.files.try_emplace(file, bytes);
  }
  return out;
}

std::vector<GoldenCase> golden_cases() {
  return load_cases(ONCELOG_SOURCE_DIR "/tests/golden/data/cases");
}

GoldenCase golden_case(const std::string& name) {
  return load_case(fs::path(ONCELOG_SOURCE_DIR "/tests/golden/data/cases") / name);
}

std::vector<GoldenCase> golden_recovery_cases() {
  return load_cases(ONCELOG_SOURCE_DIR "/tests/golden/data/recovery");
}

GoldenCase golden_recovery_case(const std::string& name) {
  return load_case(fs::path(ONCELOG_SOURCE_DIR "/tests/golden/data/recovery") / name);
}

void copy_case(const GoldenCase& golden, const fs::path& target) {
  DirectoryImage image = golden.image();
  image.root_files.erase("expect.json");
  write_image(image, target);
}

void copy_broker_directory(const fs::path& target) {
  fs::create_directories(target);
  fs::copy(ONCELOG_SOURCE_DIR "/tests/golden/data/broker/data", target,
           fs::copy_options::recursive);
}

nlohmann::json broker_expectations() {
  return nlohmann::json::parse(
      std::ifstream(ONCELOG_SOURCE_DIR "/tests/golden/data/broker/expect.json"));
}

}  // namespace oncelog::test
