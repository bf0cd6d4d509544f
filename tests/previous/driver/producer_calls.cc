// The calls of Producer.
#include <cstring>
#include <functional>
#include <span>
#include <utility>

#include "tests/previous/driver/calls.h"
#include "tests/previous/driver/options.h"
#include "tests/previous/driver/upgrade.h"

namespace oncelog::driver {
namespace {

/// Stands for the database of a two-phase commit.
constexpr const char* kTokenFile = "/token";

void destroy_producer(Process& process, int slot) {
  const auto found = process.producers.find(slot);
  if (found == process.producers.end()) return;
  if (!found->second.is_transactional) flush_unless_destructor_does(*found->second.producer);
  process.producers.erase(found);
}

void open_producer(Process& process, Step& step) {
  const int slot = step.get("producer", 0);
  auto options = options_of<ProducerOptions>(step);
  if (step.flag("reopen"))
    options.reopen = [&process](const Error&) -> Result<Backend> { return process.backend; };
  process.settle();
  auto opened = Producer::open(process.backend, options);
  process.out.result(opened.status());
  if (!opened.ok()) return;
  process.out.result((*opened)->identity());
  destroy_producer(process, slot);
  process.producers[slot] = {std::move(*opened), !step.text("transactional_id").empty()};
}

std::function<void(Result<Offset>)> delivery_callback(Process& process, Step& step) {
  if (!step.flag("callback")) return nullptr;
  return [&process, name = "delivered[" + step.text("value") + ']'](const Result<Offset>& offset) {
    process.out.add(name, offset);
  };
}

void send_to_topic(Process& process, Step& step) {
  const StepRecord record(process, step, kNoTimestamp);
  const std::string topic = step.text("topic", "a");
  // Records without a key begin at a random partition.
  if (!record.input().key && process.store().find_log({topic, 1}).ok()) throw Skipped();
  for (int left = step.get("count", 1); left > 0; --left) {
    process.out.result(
        process.producer(step).send_to(topic, record.input(), delivery_callback(process, step)));
  }
}

void prepare_transaction(Process& process, Step& step) {
  const bool loses_token = step.flag("lose_token");
  const Result<PreparedToken> token = process.producer(step).prepare();
  process.out.result(token);
  if (token.ok() && !loses_token)
    require(process.machine.disk().write_file(kTokenFile, std::as_bytes(std::span(&*token, 1))));
}

void complete_transaction(Process& process, Step& step) {
  PreparedToken token;
  if (const auto stored = process.machine.disk().read_file(kTokenFile); stored.ok())
    std::memcpy(&token, stored->data(), sizeof token);
  process.out.result(process.producer(step).complete(token));
}

}  // namespace

void add_producer_calls(Calls& calls) {
  calls["Producer.open"] = open_producer;
  calls["Producer.destroy"] = [](Process& process, Step& step) {
    destroy_producer(process, step.get("producer", 0));
  };
  calls["Producer.send"] = [](Process& process, Step& step) {
    const StepRecord record(process, step, kNoTimestamp);
    for (int left = step.get("count", 1); left > 0; --left) {
      process.out.result(process.producer(step).send(step.partition(), record.input(),
                                                     delivery_callback(process, step)));
    }
  };
  calls["Producer.send_to"] = send_to_topic;
  calls["Producer.flush"] = [](Process& process, Step& step) {
    process.out.result(process.producer(step).flush());
  };
  calls["Producer.begin"] = [](Process& process, Step& step) {
    process.out.result(process.producer(step).begin());
  };
  calls["Producer.begin_with"] = [](Process& process, Step& step) {
    process.out.result(process.producer(step).begin_with(*process.reader(step).consumer));
  };
  calls["Producer.send_offsets"] = [](Process& process, Step& step) {
    for (auto& [slot, reader] : process.readers)
      reader.is_rewound = false;
    process.out.result(process.producer(step).send_offsets(step.text("group", "g"),
                                                           group_offsets_of(process, step)));
  };
  calls["Producer.commit"] = [](Process& process, Step& step) {
    process.out.result(process.producer(step).commit());
  };
  calls["Producer.abort"] = [](Process& process, Step& step) {
    process.out.result(process.producer(step).abort());
  };
  calls["Producer.prepare"] = prepare_transaction;
  calls["Producer.complete"] = complete_transaction;
  calls["Producer.identity"] = [](Process& process, Step& step) {
    process.out.result(process.producer(step).identity());
  };
}

}  // namespace oncelog::driver
