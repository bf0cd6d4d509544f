// Collects the facts about this machine.
#include "tools/bench/report/environment.h"

#include <sys/utsname.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <thread>

#include "tools/bench/host/disk_facts.h"
#include "tools/common/text.h"
#include "tools/common/times.h"
#include "tools/version.h"

namespace oncelog::tools::bench {
namespace {

std::string cpu_text() {
  std::string count = text("{} logical CPUs", std::thread::hardware_concurrency());
  std::ifstream cpus("/proc/cpuinfo");
  for (std::string line; std::getline(cpus, line);) {
    const std::size_t colon = line.find(": ");
    if (line.starts_with("model name") && colon != std::string::npos)
      return text("{}, {}", line.substr(colon + 2), count);
  }
  return count;
}

std::string kernel_text() {
  utsname system{};
  if (::uname(&system) != 0) return "unknown";
  return text("{} {} {}", system.sysname, system.release, system.machine);
}

std::string fact_name(std::string_view owner, std::string_view name) {
  return owner.empty() ? std::string(name) : text("{}: {}", owner, name);
}

std::string device_text(const DiskFacts& disk) {
  std::string out = disk.device.empty() ? "unknown" : disk.device;
  if (!disk.model.empty()) out += ", " + disk.model;
  if (!disk.write_cache.empty()) out += ", write cache: " + disk.write_cache;
  return out;
}

}  // namespace

Json facts_json(const Facts& facts) {
  Json out = Json::object();
  for (const auto& [name, value] : facts)
    out.set(name, value);
  return out;
}

void print_facts(const Facts& facts) {
  std::size_t width = 14;
  for (const auto& [name, value] : facts)
    width = std::max(width, name.size());
  for (const auto& [name, value] : facts)
    print_line("{:<{}} {}", name, width, value);
}

void print_warnings(const std::vector<std::string>& warnings) {
  for (const std::string& warning : warnings)
    print_line("WARNING: {}", warning);
}

Environment Environment::of_machine() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  Environment environment;
  environment.facts = {
      {"version", text("oncelog {}", kVersion)},
      {"date", utc_text(std::chrono::duration_cast<std::chrono::milliseconds>(now).count())},
      {"kernel", kernel_text()},
      {"CPU", cpu_text()}};
  return environment;
}

Environment Environment::of_directory(const std::string& directory) {
  Environment environment = of_machine();
  environment.add_storage("", directory);
  return environment;
}

void Environment::add_storage(std::string_view owner, const std::string& directory) {
  std::error_code error;
  const std::filesystem::path resolved = std::filesystem::canonical(directory, error);
  const std::string path = error ? directory : resolved.string();
  const DiskFacts disk = facts_of(path);
  facts.emplace_back(fact_name(owner, "directory"), path);
  facts.emplace_back(
      fact_name(owner, "file system"),
      disk.file_system.empty() ? "unknown" : text("{} ({})", disk.file_system, disk.options));
  facts.emplace_back(fact_name(owner, "device"), device_text(disk));
  if (const std::string reason = why_not_durable(disk); !reason.empty()) {
    warnings.push_back(
        text("{} is not durable: {}. These figures do not include the cost of a disk flush.", path,
             reason));
  }
}

void Environment::add_unknown_storage(std::string_view owner) {
  facts.emplace_back(fact_name(owner, "storage"),
                     "unknown; the kernel and CPU are those of the client");
}

void Environment::print() const {
  print_facts(facts);
  print_warnings(warnings);
  print_line("");
}

Json Environment::added_to(Json summary) const {
  summary.set("environment", facts_json(facts));
  summary.set("warnings", Json::array_of(warnings));
  return summary;
}

}  // namespace oncelog::tools::bench
