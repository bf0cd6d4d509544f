// Calls and answers as bytes.
#include "tools/torture/txn/txn_call.h"

#include <utility>

#include "tools/torture/check/packed.h"

namespace oncelog::torture {

std::vector<std::byte> encode(const TxnCall& call) {
  PackWriter out;
  out.value(call.kind);
  out.text(call.who.transactional_id);
  out.value(call.who.identity);
  out.value(call.who.transaction_version);
  out.value(call.log);
  out.value(call.sequence);
  out.value(call.guard);
  out.text(call.value);
  out.value(call.how);
  out.value(call.timeout_ms);
  out.value(call.pass_ms);
  return out.take();
}

TxnCall decode_call(std::span<const std::byte> bytes) {
  PackReader in(bytes);
  TxnCall call;
  call.kind = in.value<TxnCall::Kind>();
  call.who.transactional_id = in.text();
  call.who.identity = in.value<ProducerIdentity>();
  call.who.transaction_version = in.value<int>();
  call.log = in.value<std::size_t>();
  call.sequence = in.value<Sequence>();
  call.guard = in.value<VerificationToken>();
  call.value = in.text();
  call.how = in.value<EndTransaction>();
  call.timeout_ms = in.value<std::int32_t>();
  call.pass_ms = in.value<std::int64_t>();
  return call;
}

std::vector<std::byte> encode(const Result<TxnAnswer>& answer) {
  PackWriter out;
  out.value(answer.ok());
  if (!answer.ok()) {
    out.value(answer.error().code);
    out.text(to_string(answer.error()));
    return out.take();
  }
  out.value(answer->identity);
  out.value(answer->guard);
  out.value(answer->duplicate);
  out.value(answer->settled);
  out.value(answer->values.size());
  for (const std::vector<std::string>& log : answer->values) {
    out.value(log.size());
    for (const std::string& value : log)
      out.text(value);
  }
  return out.take();
}

Result<TxnAnswer> decode_answer(std::span<const std::byte> bytes) {
  PackReader in(bytes);
  if (!in.value<bool>()) {
    const auto code = in.value<ErrorCode>();
    return make_error(code, in.text());
  }
  TxnAnswer answer;
  answer.identity = in.value<ProducerIdentity>();
  answer.guard = in.value<VerificationToken>();
  answer.duplicate = in.value<bool>();
  answer.settled = in.value<bool>();
  answer.values.resize(in.value<std::size_t>());
  for (std::vector<std::string>& log : answer.values) {
    log.resize(in.value<std::size_t>());
    for (std::string& value : log)
      value = in.text();
  }
  return answer;
}

}  // namespace oncelog::torture
