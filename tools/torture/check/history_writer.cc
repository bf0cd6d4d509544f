// The JSON form of events and violations.
#include "tools/torture/check/history_writer.h"

#include <algorithm>
#include <string>

#include "tools/torture/check/event_names.h"

namespace oncelog::torture {
namespace {

void add_submitted_fields(const Event& event, Json& fields) {
  fields.set("batch", event.batch);
  fields.set("kind", name_of(event.batch_kind));
  fields.set("records", event.records);
  fields.set("bytes", event.bytes);
  fields.set("content_hash", std::to_string(event.content));  // too large for a JSON number
  fields.set("max_timestamp", event.timestamp);
  if (event.producer_id == kNoProducerId) return;
  fields.set("producer_id", event.producer_id);
  fields.set("producer_epoch", event.epoch);
  fields.set("base_sequence", event.base_sequence);
  fields.set("transactional", event.transactional);
}

Json fields_of(const Event& event) {
  Json fields = Json::object({{"event", name_of(event.kind)}, {"log", event.log}});
  switch (event.kind) {
    case Event::Kind::kOpened:
      fields.set("durability", name_of(event.durability));
      fields.set("visibility", name_of(event.visibility));
      break;
    case Event::Kind::kSubmitted:
      add_submitted_fields(event, fields);
      break;
    case Event::Kind::kAcknowledged:
      fields.set("batch", event.batch);
      fields.set("offset", event.offset);
      fields.set("durability", name_of(event.durability));
      fields.set("duplicate", event.duplicate);
      break;
    case Event::Kind::kRefused:
    case Event::Kind::kFailed:
      fields.set("batch", event.batch);
      break;
    case Event::Kind::kShown:
      fields.set("log_start", event.offset);
      fields.set("high_watermark", event.second);
      fields.set("last_stable", event.third);
      break;
    case Event::Kind::kTruncating:
    case Event::Kind::kTruncated:
    case Event::Kind::kDeleting:
    case Event::Kind::kDeleted:
    case Event::Kind::kRestarting:
    case Event::Kind::kRestarted:
    case Event::Kind::kCompacting:
      fields.set("offset", event.offset);
      break;
    case Event::Kind::kFlushed:
    case Event::Kind::kCompacted:
    case Event::Kind::kClosed:
      break;
  }
  return fields;
}

}  // namespace

HistoryWriter::HistoryWriter(std::ostream& out, std::string_view mode, std::uint64_t seed)
    : out_(out) {
  add("run", Json::object({{"mode", mode}, {"seed", seed}}));
}

void HistoryWriter::add(std::string_view type, const Json& fields) {
  Json line = Json::object({{"index", lines_++}, {"type", type}});
  for (const Json::Member& field : fields.members())
    line.set(field.first, field.second);
  out_ << to_text(line) << '\n';
}

void HistoryWriter::event(const Event& event) {
  add("event", fields_of(event));
}

void HistoryWriter::note(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
  add("note", Json::object({{"text", text}}));
}

void HistoryWriter::violation(const Violation& violation, std::string_view how) {
  add("violation", Json::object({{"invariant", to_string(violation.invariant)},
                                 {"guarantee", guarantee_of(violation.invariant)},
                                 {"log", violation.log},
                                 {"what", violation.what},
                                 {"how", how}}));
}

}  // namespace oncelog::torture
