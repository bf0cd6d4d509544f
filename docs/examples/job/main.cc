// `ledger [BACKUP]` books the payments in ./data, and meanwhile backs the store up.
#include <future>
#include <iostream>
#include <string>

#include "ledger.h"

static oncelog::Status run(const std::string& backup_path) {
  ONCELOG_TRY_ASSIGN(auto backend, oncelog::Backend::open_at("data", ledger::topics()));
  ONCELOG_TRY_ASSIGN(auto job, ledger::open_job(backend));
  std::future<oncelog::Status> backup;
  if (!backup_path.empty())
    backup = std::async(std::launch::async, [&] { return backend.back_up(backup_path); });
  for (std::size_t booked = 1; booked > 0;) {
    ONCELOG_TRY_ASSIGN(booked, ledger::book_next(job));
  }
  if (backup.valid()) ONCELOG_TRY(backup.get());
  return backend.close();
}

int main(int argc, char** argv) {
  const oncelog::Status status = run(argc > 1 ? argv[1] : "");
  if (!status.ok()) std::cerr << to_string(status.error()) << '\n';
  return status.ok() ? 0 : 1;
}
