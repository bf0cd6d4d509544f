// The handlers of the APIs that write, read and delete records.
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
