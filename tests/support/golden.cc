// Finding, loading and copying golden cases.
#include "tests/support/golden.h"

#include <algorithm>
#include <cstdlib>
#include <fstream>

#include <nlohmann/json.hpp>

#include "tests/source_dir.h"

namespace oncelog::test {
namespace {

namespace fs = std::filesystem;

std::vector<fs::path> directories_in(const fs::path& parent) {
  std::vector<fs::path> out;
  if (!fs::is_directory(parent)) return out;
  for (const fs::directory_entry& entry : fs::directory_iterator(parent)) {
    if (entry.is_directory()) out.push_back(entry.path());
  }
  std::sort(out.begin(), out.end());
  return out;
}

GoldenCase load_case(const fs::path& root, const std::string& name) {
  GoldenCase golden;
  golden.name = name;
  golden.root = root;
  nlohmann::json expect;
  std::ifstream(root / "expect.json") >> expect;
  golden.partition_directory = expect.at("dir").get<std::string>();
  golden.expected = std::make_shared<const nlohmann::json>(std::move(expect));
  return golden;
}

}  // namespace

std::string GoldenCase::config(const std::string& key, const std::string& otherwise) const {
  return expect().at("config").value(key, otherwise);
}

std::int64_t GoldenCase::now_ms() const {
  return expect().at("nowMs").get<std::int64_t>();
}

std::optional<fs::path> shared_directory() {
  const char* const given = std::getenv("ONCELOG_SHARED_DIR");
  const fs::path path =
      given != nullptr ? fs::path(given) : fs::path(ONCELOG_SOURCE_DIR "/../shared");
  if (!fs::is_directory(path)) return std::nullopt;
  return path;
}

std::vector<GoldenCase> golden_cases() {
  std::vector<GoldenCase> out;
  const std::optional<fs::path> shared = shared_directory();
  if (!shared) return out;
  for (const fs::path& path : directories_in(*shared / "golden" / "cases")) {
    out.push_back(load_case(path, path.filename().string()));
  }
  return out;
}

std::vector<GoldenCase> golden_recovery_cases() {
  std::vector<GoldenCase> out;
  const std::optional<fs::path> shared = shared_directory();
  if (!shared) return out;
  for (const fs::path& path : directories_in(*shared / "golden-recovery")) {
    out.push_back(load_case(path / "in", path.filename().string()));
    if (fs::is_directory(path / "out")) out.back().out = path / "out";
  }
  return out;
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
