// Records of the transaction log: keys and values.
#include "txn/records/txn_log_records.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"

namespace oncelog {
namespace {

constexpr std::int16_t kKeyVersion = 0;
constexpr std::int16_t kFirstFlexible = 1;
constexpr std::int16_t kLastVersion = 1;
constexpr std::uint32_t kPreviousProducerIdTag = 0;
constexpr std::uint32_t kNextProducerIdTag = 1;
constexpr std::uint32_t kClientVersionTag = 2;
constexpr std::uint32_t kNextProducerEpochTag = 3;
// Kafka numbers its tags from 0 and skips those it does not know.
constexpr std::uint32_t kDefersSyncTag = 16'000;
constexpr std::uint32_t kInterruptedTag = 16'001;
constexpr std::uint32_t kTokensTag = 16'002;

MessageForm form_of(std::int16_t version) {
  return version >= kFirstFlexible ? MessageForm::kFlexible : MessageForm::kPlain;
}

TransactionState read_state(MessageReader& in) {
  const auto state = in.integer<std::int8_t>();
  const bool known = state >= 0 && state <= std::int8_t{7};
  if (!known) in.fail("transaction state " + std::to_string(state) + " is unknown");
  return known ? static_cast<TransactionState>(state) : TransactionState::kEmpty;
}

std::optional<std::vector<TxnLogValue::Topic>> read_topics(MessageReader& in) {
  const std::optional<std::size_t> count = in.array_count();
  if (!count) return std::nullopt;
  std::vector<TxnLogValue::Topic> topics;
  for (std::size_t i = 0; i < *count && !in.failed(); ++i) {
    TxnLogValue::Topic topic;
    topic.name = in.string();
    const std::size_t partitions = in.array_count().value_or(0);
    for (std::size_t k = 0; k < partitions && !in.failed(); ++k)
      topic.partitions.push_back(in.integer<std::int32_t>());
    topic.unknown_fields = in.tagged_fields();
    topics.push_back(std::move(topic));
  }
  return topics;
}

void write_topics(const std::optional<std::vector<TxnLogValue::Topic>>& topics,
                  MessageWriter& out) {
  if (!topics) {
    out.array_count({});
    return;
  }
  out.array_count(topics->size());
  for (const TxnLogValue::Topic& topic : *topics) {
    out.string(topic.name);
    out.array_count(topic.partitions.size());
    for (const std::int32_t partition : topic.partitions)
      out.integer(partition);
    out.tagged_fields(topic.unknown_fields);
  }
}

TaggedField identities_field(std::uint32_t tag, const std::vector<ProducerIdentity>& identities) {
  MessageWriter out(MessageForm::kPlain);
  for (const ProducerIdentity& identity : identities) {
    out.integer(identity.id);
    out.integer(identity.epoch);
  }
  return {tag, std::move(out).take()};
}

/// Omits fields that have their default value.
std::vector<TaggedField> tagged_fields_of(const TxnLogValue& value) {
  constexpr std::size_t kUsualFields = 4;
  std::vector<TaggedField> fields = value.unknown_fields;
  fields.reserve(fields.size() + kUsualFields);
  if (value.previous_producer_id != kNoProducerId)
    fields.push_back({kPreviousProducerIdTag, MessageWriter::bytes_of(value.previous_producer_id)});
  if (value.next_producer_id != kNoProducerId)
    fields.push_back({kNextProducerIdTag, MessageWriter::bytes_of(value.next_producer_id)});
  if (value.client_transaction_version != 0)
    fields.push_back(
        {kClientVersionTag, MessageWriter::bytes_of(value.client_transaction_version)});
  if (value.defers_sync || value.syncs_at_once)
    fields.push_back(
        {kDefersSyncTag, MessageWriter::bytes_of(static_cast<std::int8_t>(value.defers_sync))});
  if (value.next_producer_epoch != kNoProducerEpoch)
    fields.push_back({kNextProducerEpochTag, MessageWriter::bytes_of(value.next_producer_epoch)});
  if (!value.interrupted.empty())
    fields.push_back(identities_field(kInterruptedTag, value.interrupted));
  if (value.prepared_token != ProducerIdentity() || value.committed_token != ProducerIdentity())
    fields.push_back(identities_field(kTokensTag, {value.prepared_token, value.committed_token}));
  return fields;
}

Result<std::vector<ProducerIdentity>> take_identities(std::vector<TaggedField>& fields,
                                                      std::uint32_t tag) {
  std::vector<ProducerIdentity> identities;
  const auto field = std::ranges::find(fields, tag, &TaggedField::tag);
  if (field == fields.end()) return identities;
  MessageReader in(std::as_bytes(std::span(field->data)), MessageForm::kPlain);
  identities.resize(field->data.size() / (sizeof(ProducerId) + sizeof(ProducerEpoch)));
  for (ProducerIdentity& identity : identities) {
    identity.id = in.integer<ProducerId>();
    identity.epoch = in.integer<ProducerEpoch>();
  }
  ONCELOG_TRY(in.finish("__transaction_state list of transactions"));
  fields.erase(field);
  return identities;
}

}  // namespace

std::string_view to_string(TransactionState state) noexcept {
  switch (state) {
    case TransactionState::kEmpty:
      return "Empty";
    case TransactionState::kOngoing:
      return "Ongoing";
    case TransactionState::kPrepareCommit:
      return "PrepareCommit";
    case TransactionState::kPrepareAbort:
      return "PrepareAbort";
    case TransactionState::kCompleteCommit:
      return "CompleteCommit";
    case TransactionState::kCompleteAbort:
      return "CompleteAbort";
    case TransactionState::kDead:
      return "Dead";
    case TransactionState::kPrepareEpochFence:
      return "PrepareEpochFence";
  }
  return "Unknown";
}

std::string encode_txn_log_key(std::string_view transactional_id) {
  MessageWriter out(MessageForm::kPlain);
  out.integer(kKeyVersion);
  out.string(transactional_id);
  return std::move(out).take();
}

Result<std::string> decode_txn_log_key(std::span<const std::byte> key) {
  MessageReader in(key, MessageForm::kPlain);
  const auto version = in.integer<std::int16_t>();
  if (!in.failed() && version != kKeyVersion) {
    return make_error(
        ErrorCode::kUnsupportedFormat,
        "key version " + std::to_string(version) + " in __transaction_state is not supported");
  }
  std::string transactional_id = in.string();
  ONCELOG_TRY(in.finish("__transaction_state key"));
  return transactional_id;
}

std::size_t txn_log_value_bytes_max(const TxnLogValue& value) {
  constexpr std::size_t kFixedBytesMax = 128;  // with every known tagged field
  constexpr std::size_t kIdentityBytes = sizeof(ProducerId) + sizeof(ProducerEpoch);
  const auto bytes_of_fields = [](const std::vector<TaggedField>& fields) {
    std::size_t bytes = 0;
    for (const TaggedField& field : fields)
      bytes += 3 * kVarintBytesMax + field.data.size();
    return bytes;
  };
  std::size_t bytes = kFixedBytesMax + value.interrupted.size() * kIdentityBytes +
                      bytes_of_fields(value.unknown_fields);
  if (!value.topics) return bytes;
  for (const TxnLogValue::Topic& topic : *value.topics) {
    bytes += 2 * kVarintBytesMax + topic.name.size() +
             topic.partitions.size() * sizeof(std::int32_t) + bytes_of_fields(topic.unknown_fields);
  }
  return bytes;
}

std::string encode_txn_log_value(const TxnLogValue& value) {
  ONCELOG_ASSERT(value.version >= 0 && value.version <= kLastVersion);
  MessageWriter out(form_of(value.version));
  out.reserve(txn_log_value_bytes_max(value));
  out.integer(value.version);
  out.integer(value.producer_id);
  out.integer(value.producer_epoch);
  out.integer(value.timeout_ms);
  out.integer(static_cast<std::int8_t>(value.state));
  write_topics(value.topics, out);
  out.integer(value.last_update_ms);
  out.integer(value.start_ms);
  out.tagged_fields(tagged_fields_of(value));
  return std::move(out).take();
}

Result<TxnLogValue> decode_txn_log_value(std::span<const std::byte> bytes) {
  TxnLogValue value;
  MessageReader in(bytes, MessageForm::kPlain);
  value.version = in.integer<std::int16_t>();
  if (value.version < 0 || value.version > kLastVersion) {
    return make_error(ErrorCode::kUnsupportedFormat,
                      "value version " + std::to_string(value.version) +
                          " in __transaction_state is not supported");
  }
  in.set_form(form_of(value.version));
  value.producer_id = in.integer<ProducerId>();
  value.producer_epoch = in.integer<ProducerEpoch>();
  value.timeout_ms = in.integer<std::int32_t>();
  value.state = read_state(in);
  value.topics = read_topics(in);
  value.last_update_ms = in.integer<TimestampMs>();
  value.start_ms = in.integer<TimestampMs>();
  std::vector<TaggedField> fields = in.tagged_fields();
  value.previous_producer_id = in.integer_of(fields, kPreviousProducerIdTag, kNoProducerId);
  value.next_producer_id = in.integer_of(fields, kNextProducerIdTag, kNoProducerId);
  value.client_transaction_version = in.integer_of<std::int16_t>(fields, kClientVersionTag, 0);
  const bool has_sync_mode = std::ranges::count(fields, kDefersSyncTag, &TaggedField::tag) > 0;
  value.defers_sync = in.integer_of<std::int8_t>(fields, kDefersSyncTag, 0) != 0;
  value.syncs_at_once = has_sync_mode && !value.defers_sync;
  ONCELOG_TRY_ASSIGN(value.interrupted, take_identities(fields, kInterruptedTag));
  value.next_producer_epoch = in.integer_of(fields, kNextProducerEpochTag, kNoProducerEpoch);
  ONCELOG_TRY_ASSIGN(const auto tokens, take_identities(fields, kTokensTag));
  if (tokens.size() == 2) {
    value.prepared_token = tokens[0];
    value.committed_token = tokens[1];
  } else if (!tokens.empty()) {
    in.fail("expected 2 two-phase tokens, found " + std::to_string(tokens.size()));
  }
  value.unknown_fields = std::move(fields);
  ONCELOG_TRY(in.finish("__transaction_state value"));
  return value;
}

}  // namespace oncelog
