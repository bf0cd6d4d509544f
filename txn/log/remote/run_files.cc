// Loads and saves `oncelog.run`, and creates `oncelog.barred`.
#include "txn/log/remote/run_files.h"

#include <sstream>
#include <utility>

#include "oncelog/bucket_ownership.h"
#include "oncelog/state_file.h"

#include "storage/internal/own_files.h"

namespace oncelog {
namespace {

constexpr StateFile kRunFile{.name = kRunFileName, .bytes_max = 4096};

}  // namespace

std::string RunFiles::load_stopped_token() const {
  std::string agreed;
  for (const std::string& data_dir : data_dirs) {
    const Result<StateText> file = kRunFile.load(files, data_dir);
    if (!file.ok()) return {};
    std::istringstream words(file->lines);
    std::string state;
    std::string token;
    if (!(words >> state >> token) || state != "stopped") return {};
    if (!agreed.empty() && token != agreed) return {};
    agreed = std::move(token);
  }
  return agreed;
}

void RunFiles::save_running(const std::string& token) const {
  kRunFile.save_copies(files, data_dirs, "running " + token);
}

void RunFiles::save_stopped(const std::string& token) const {
  kRunFile.save_copies(files, data_dirs, "stopped " + token);
}

Status RunFiles::save_bar() const {
  Status outcome;
  for (const std::string& data_dir : data_dirs) {
    const std::string path = data_dir + '/' + std::string(kBarredFile);
    Status saved = files.rename(kRunFile.path_in(data_dir), path);  // needs not even an inode
    if (!saved.ok()) saved = files.open(path, OpenMode::kCreate).status();
    if (saved.ok()) saved = files.sync_directory(data_dir);
    if (!saved.ok()) outcome = std::move(saved);
  }
  return outcome;
}

}  // namespace oncelog
