// The handlers of the APIs that write, read and delete records.
//
// Deliberate differences from Kafka 4.4:
// * Produce returns log append time -1 for a duplicate in a CreateTime topic. It reports invalid
//   acks before the codec, and an internal topic before the transaction.
// * A batch with an unknown codec gets UNSUPPORTED_COMPRESSION_TYPE, and one that cannot be
//   decompressed CORRUPT_MESSAGE, where Kafka returns UNKNOWN_SERVER_ERROR. An error of its
//   transaction comes first.
// * Without an authorizer, a transactional batch without a transactional id is validated, and is
//   appended if its transaction is open. Otherwise it gets INVALID_TXN_STATE.
// * A new producer's batch after one that got a retriable error gets OUT_OF_ORDER_SEQUENCE_NUMBER,
//   also outside a transaction, and in a cluster even if the partition did not exist then.
// * A transactional batch after one with an unknown transactional id can be stored before the retry
//   of that one.
// * A transactional batch after one with a negative sequence can be stored, where Kafka refuses
//   every sequence until the transaction ends.
// * A transaction's first batch after one that claimed a higher producer epoch gets
//   INVALID_PRODUCER_EPOCH, until a marker is written to the partition or the producer reaches that
//   epoch.
// * Produce 12 or later gets INVALID_PRODUCER_ID_MAPPING if the partition has non-transactional
//   batches with the transaction's producer id.
// * In a cluster, a transactional batch with a negative producer id, epoch or sequence gets
//   INVALID_REQUEST.
// * Fetch returns null aborted transactions with an error. A waiting Fetch returns at once if its
//   client closes its sending side.
// * ListOffsets for the maximum timestamp ignores records below the log start offset.
#pragma once

#include <optional>

#include "tools/broker/handlers/records/services.h"
#include "tools/broker/protocol/messages/fetch.h"
#include "tools/broker/protocol/messages/offsets.h"
#include "tools/broker/protocol/messages/produce.h"
#include "tools/broker/protocol/messages/share.h"
#include "tools/broker/requests/request.h"

namespace oncelog::tools::broker {

// produce.cc: there is no response for acks=0
void produce(RecordServices&, const RequestContext&, ProduceRequest,
             Reply<std::optional<ProduceResponse>>);

// fetch.cc
void fetch(RecordServices&, const RequestContext&, FetchPartitionsRequest,
           Reply<FetchPartitionsResponse>);

// list_offsets.cc
void list_offsets(RecordServices&, const RequestContext&, ListOffsetsRequest,
                  Reply<ListOffsetsResponse>);
void offset_for_leader_epoch(RecordServices&, const RequestContext&, OffsetForLeaderEpochRequest,
                             Reply<OffsetForLeaderEpochResponse>);

// delete_records.cc
void delete_records(RecordServices&, const RequestContext&, DeleteRecordsRequest,
                    Reply<DeleteRecordsResponse>);

void share_fetch(RecordServices& broker, const RequestContext& context, ShareFetchRequest request,
                 Reply<ShareFetchResponse> reply);
void share_acknowledge(RecordServices& broker, const RequestContext& context,
                       ShareAcknowledgeRequest request, Reply<ShareAcknowledgeResponse> reply);

}  // namespace oncelog::tools::broker
