// The requests of the event store. Each stream is a log, and its version is the log's end offset.
#pragma once

#include <algorithm>
#include <charconv>
#include <iterator>
#include <map>
#include <sstream>
#include <vector>

#include <oncelog/oncelog.h>

#include "client.h"

/// Callbacks run in Store::poll, on the loop's thread, so this needs no lock.
struct Streams {
  using ClientPtr = std::shared_ptr<Client>;
  using Words = std::vector<std::string>;
  using Position = std::optional<oncelog::Offset>;  ///< empty for the word "any"
  using Status = oncelog::Status;

  oncelog::Backend backend;
  std::size_t streams_max = 0;
  std::map<std::string, std::shared_ptr<oncelog::Log>> logs = {};  ///< null while it is created

  Status load() {
    // Backend::open leaves a corrupt or lost log closed. It must not pass for an empty stream.
    for (const auto& outcome : backend.store->open_logs(nullptr))
      ONCELOG_TRY(outcome.log.status());
    for (const oncelog::LogSummary& summary : backend.store->logs()) {
      ONCELOG_TRY_ASSIGN(const auto log, backend.store->find_log(summary.name));
      if (summary.name.topic.starts_with("s.")) logs[log->options().user_data] = log;
    }
    return {};
  }

  /// A request that neither replies nor waits for a callback runs again in the loop's next turn.
  void run(const ClientPtr& client) {
    std::istringstream line(client->input.substr(0, client->input.find('\n')));
    const Words words(std::istream_iterator<std::string>(line), {});
    const std::string verb = words.empty() ? "" : words[0];
    Status status = invalid("unknown request, or wrong number of words");
    if (verb == "APPEND" && (words.size() == 4 || words.size() == 7))
      status = append(client, words);
    if ((verb == "READ" || verb == "LAST" || verb == "WAIT") && words.size() == 4)
      status = read(client, words);
    if (verb == "TRIM" && words.size() == 3) status = trim(client, words);
    if (!status.ok()) fail(*client, status.error());
  }

  Status append(const ClientPtr& client, const Words& words) {
    std::vector<oncelog::AtomicAppend> appends;
    for (std::size_t at = 1; at < words.size(); at += 3) {
      ONCELOG_TRY_ASSIGN(const Position version, parse(words[at + 1]));
      appends.push_back({find(words[at]), {{.value = words[at + 2]}}, version});
    }
    if (!appends.front().log) return create(client, words[1]);
    if (!appends.back().log) return create(client, words[4]);
    client->is_waiting = true;
    if (appends.size() == 1) {
      const auto& [log, records, version] = appends[0];
      log->append_records(records, {.expected_offset = version}, [client](const auto& result) {
        if (!result.ok()) return fail(*client, result.error());
        client->reply("OK " + std::to_string(result->last_offset + 1));
      });
      return {};
    }
    backend.append_atomically(appends, [client](const oncelog::AtomicAppendResults& results) {
      if (!results.ok()) return fail(*client, results.error());
      client->reply("OK " + std::to_string(results->at(0).end_offset) + ' ' +
                    std::to_string(results->at(1).end_offset));
    });
    return {};
  }

  Status create(const ClientPtr& client, const std::string& name) {
    if (logs.contains(name)) return {};  // another request is creating it
    if (logs.size() >= streams_max) return invalid("too many streams for the limit on open files");
    std::string topic =
        "s." + name.substr(0, 40) + '.' + std::to_string(std::hash<std::string>()(name));
    std::ranges::replace_if(
        topic, [](unsigned char c) { return c != '.' && !std::isalnum(c); }, '_');
    logs[name] = nullptr;
    client->is_waiting = true;
    const oncelog::NewLog wanted{{topic, 0}, {.segment_bytes = 16 << 20, .user_data = name}};
    backend.store->create_logs_async({wanted}, [this, client, name](const auto& outcomes) {
      client->is_waiting = false;
      if (outcomes[0].log.ok()) {
        logs[name] = *outcomes[0].log;
      } else {
        logs.erase(name);
        fail(*client, outcomes[0].log.error());
      }
    });
    return {};
  }

  Status read(const ClientPtr& client, const Words& words) const {
    ONCELOG_TRY_ASSIGN(const Position from, parse(words[2]));
    ONCELOG_TRY_ASSIGN(const Position count, parse(words[3]));
    if (!count || *count < 1 || *count > 1000) return invalid("the count is not in 1..1000");
    const auto log = find(words[1]);
    if (!log) {
      if (words[0] != "WAIT") client->reply("OK 0");
      return {};
    }
    oncelog::RecordReadOptions options{.from = from};
    if (words[0] == "LAST") options.last = count;
    if (words[0] != "LAST") options.count = count;
    std::string events;
    const auto add_event = [&](const oncelog::RecordView& record) {
      events.append(std::to_string(record.offset) + ' ').append(record.value_string()) += '\n';
      return true;
    };
    ONCELOG_TRY_ASSIGN(const oncelog::Offset next, log->read(options, add_event));
    if (words[0] != "WAIT" || !events.empty()) {
      client->reply(events + "OK " + std::to_string(next));
      return {};
    }
    client->is_waiting = true;  // the timeout frees the wait of a client that has disconnected
    log->when(next, oncelog::Isolation::kReadCommitted, 30'000, [client](const auto& outcome) {
      client->is_waiting = false;
      if (!outcome.ok()) fail(*client, outcome.error());
    });
    return {};
  }

  Status trim(const ClientPtr& client, const Words& words) const {
    ONCELOG_TRY_ASSIGN(const Position offset, parse(words[2]));
    const auto log = find(words[1]);
    if (!log || !offset) return invalid("TRIM needs a stream that exists, and an offset");
    client->is_waiting = true;
    log->delete_records(*offset, [client](const oncelog::Result<oncelog::Offset>& start) {
      if (!start.ok()) return fail(*client, start.error());
      client->reply("OK " + std::to_string(*start));
    });
    return {};
  }

  std::shared_ptr<oncelog::Log> find(const std::string& name) const {
    return logs.contains(name) ? logs.at(name) : nullptr;
  }
  static oncelog::Result<Position> parse(const std::string& word) {
    if (word == "any") return Position();
    oncelog::Offset number = -1;
    const char* const end = word.data() + word.size();
    if (std::from_chars(word.data(), end, number).ptr == end && number >= 0)
      return Position(number);
    return invalid("expected a number or 'any', got '" + word + "'");
  }
  static oncelog::Error invalid(const std::string& message) {
    return oncelog::make_error(oncelog::ErrorCode::kInvalidArgument, message);
  }
  static void fail(Client& client, const oncelog::Error& error) {
    client.reply("ERR " + std::string(to_string(error.code)) + ' ' + to_string(error));
  }
};
