// The command line of `oncelog serve`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace oncelog::tools {

struct ServeArguments {
  std::vector<std::string> data_dirs;
  std::string address;
  std::optional<std::int64_t> port;
  std::string advertised;
  std::optional<std::int64_t> status_port;
  std::optional<std::int64_t> partitions;
  std::string config_file;
  std::vector<std::string> overrides;
  std::int64_t connections_max = 10'000;
  std::optional<std::int64_t> request_memory_mib;
  std::string commit;
  std::optional<std::int64_t> shards;
  std::string durability;
  bool no_auto_create = false;
  std::string monitoring_address;
  bool check_config = false;
};

}  // namespace oncelog::tools
