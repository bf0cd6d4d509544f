// The calls of Backend, and those of Store that open and delete logs.
#include <string>
#include <vector>

#include <oncelog/presets.h>

#include "tests/previous/driver/calls.h"
#include "tests/previous/driver/options.h"
#include "tests/previous/driver/upgrade.h"

namespace oncelog::driver {
namespace {

StoreOptions store_options_of(Process& process, Step& step) {
  if (process.backend.store) throw Skipped();
  const std::string preset = step.text("preset");
  StoreOptions options = default_store_options();
  options.data_dirs = {"/data"};
  if (preset == "application") options = application_preset("/data");
  if (preset == "broker") options = broker_preset({"/data"});
  options.io = process.machine.start_process();
  options.driver = Driver::kCaller;
  options.listener = [](const StoreEvent&) {};
  // With their default sizes, these files would take most of a program's time.
  options.reserve_bytes = 0;
  options.journal_bytes_max = 64 << 10;
  read_fields(step, options);
  options.remote = options_of(step, default_remote_options());
  if (step.flag("remote.store")) options.remote.store = process.machine.bucket();
  // Periodic uploads would race with periodic retention.
  if (options.retention_interval_ms > 0) options.remote.interval_ms = 0;
  return options;
}

std::vector<TopicOptions> topics_of(Step& step) {
  std::map<std::string, TopicOptions> known;
  for (const std::string name : {"a", "b"}) {
    known[name] = {name, step.get(name + ".partitions", 1),
                   upgraded(step.get<Config>(name + ".config"))};
  }
  std::vector<TopicOptions> topics;
  for (const std::string& name : step.get<std::vector<std::string>>("topics", {"a"}))
    topics.push_back(known.contains(name) ? known.at(name) : TopicOptions{name});
  return topics;
}

bool was_closed(Machine& machine, const StoreOptions& options) {
  return machine.disk().read_file(options.data_dirs.at(0) + "/.kafka_cleanshutdown").ok();
}

/// The producers that an open keeps after a kill depend on the time of the last checkpoint. The
/// next expiry removes that difference, except for those that the open has renewed.
void expire_replayed_producers(Process& process) {
  process.settle();
  for (const auto& log : process.logs())
    process.out.add(instance("expiry", log->name()), log->expire_producers().status());
}

/// A release without this field always batches.
template <class AnyBackend>
void enable_batching(AnyBackend& backend) {
  if constexpr (requires { backend.batching_producers; }) backend.batching_producers = true;
}

void open_backend(Process& process, Step& step) {
  const StoreOptions options = store_options_of(process, step);
  const bool is_clean = was_closed(process.machine, options);
  const auto opened =
      Backend::open(options, topics_of(step),
                    {options_of<OffsetStoreOptions>(step), options_of<CoordinatorOptions>(step)});
  process.out.result(opened.status());
  if (!opened.ok()) return;
  process.backend = *opened;
  enable_batching(process.backend);
  if (!is_clean) expire_replayed_producers(process);
}

/// Opens the store and its logs without a list of topics, as a broker or a command does.
void open_store(Process& process, Step& step) {
  const StoreOptions options = store_options_of(process, step);
  const auto log_options = options_of<OpenLogOptions>(step);
  const bool is_clean = was_closed(process.machine, options);
  const auto opened = Store::open(options);
  process.out.result(opened.status());
  if (!opened.ok()) return;
  process.backend.store = *opened;
  enable_batching(process.backend);
  process.out.add("first_log", process.store().open_log_with({"a", 0}, log_options).status());
  for (const LogSummary& log : process.store().logs()) {
    if (log.open || log.name.topic.starts_with("__")) continue;
    process.out.add(instance("opened", log.name), process.store().open_log(log.name).status());
  }
  if (!is_clean) expire_replayed_producers(process);
}

}  // namespace

void add_store_calls(Calls& calls) {
  calls["Backend.open"] = open_backend;
  calls["Backend.back_up"] = [](Process& process, Step& step) {
    process.out.result(process.backend.back_up(step.text("data_dir", "/copy")));
  };
  calls["Backend.close"] = [](Process& process, Step&) {
    const Status closed = process.backend.close();
    // On a full disk, the result depends on how much was left to write.
    if (!process.machine.is_full()) process.out.result(closed);
  };
  calls["Store.open"] = open_store;
  calls["Store.open_log"] = [](Process& process, Step& step) {
    const LogOptions options =
        upgraded(options_of(step, default_log_options()), process.store(), step.partition());
    process.out.result(process.store().open_log(step.partition(), options).status());
  };
  calls["Store.open_log_with"] = [](Process& process, Step& step) {
    process.out.result(
        process.store().open_log_with(step.partition(), options_of<OpenLogOptions>(step)).status());
  };
  calls["Store.delete_log"] = [](Process& process, Step& step) {
    process.out.result(process.store().delete_log(step.partition()));
  };
}

}  // namespace oncelog::driver
