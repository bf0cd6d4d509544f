// The handlers and authorization rules of the APIs for ACLs, SCRAM users and quotas. A member of a
// cluster forwards the requests that change ACLs or users.
//
// Unlike in Kafka 4.4, a refused DescribeUserScramCredentials for all users returns
// CLUSTER_AUTHORIZATION_FAILED.
#pragma once

#include "tools/broker/authorization/rule.h"
#include "tools/broker/handlers/security/services.h"
#include "tools/broker/protocol/messages/acls.h"
#include "tools/broker/protocol/messages/quotas.h"
#include "tools/broker/protocol/messages/scram.h"
#include "tools/broker/requests/request.h"

namespace oncelog::tools::broker {

// acl_apis.cc
void describe_acls(SecurityServices&, const RequestContext&, DescribeAclsRequest,
                   Reply<DescribeAclsResponse>);
void create_acls(SecurityServices&, const RequestContext&, CreateAclsRequest,
                 Reply<CreateAclsResponse>);
void delete_acls(SecurityServices&, const RequestContext&, DeleteAclsRequest,
                 Reply<DeleteAclsResponse>);
void authorize_describe_acls(const Access&, DescribeAclsRequest, Reply<DescribeAclsResponse>,
                             Next<DescribeAclsRequest, DescribeAclsResponse>);
void authorize_create_acls(const Access&, CreateAclsRequest, Reply<CreateAclsResponse>,
                           Next<CreateAclsRequest, CreateAclsResponse>);
void authorize_delete_acls(const Access&, DeleteAclsRequest, Reply<DeleteAclsResponse>,
                           Next<DeleteAclsRequest, DeleteAclsResponse>);

// scram_apis.cc
void describe_scram(SecurityServices&, const RequestContext&, DescribeScramRequest,
                    Reply<DescribeScramResponse>);
void alter_scram(SecurityServices&, const RequestContext&, AlterScramRequest,
                 Reply<AlterScramResponse>);
void authorize_describe_scram(const Access&, DescribeScramRequest, Reply<DescribeScramResponse>,
                              Next<DescribeScramRequest, DescribeScramResponse>);
void authorize_alter_scram(const Access&, AlterScramRequest, Reply<AlterScramResponse>,
                           Next<AlterScramRequest, AlterScramResponse>);

// quota_apis.cc
void describe_quotas(SecurityServices&, const RequestContext&, DescribeQuotasRequest,
                     Reply<DescribeQuotasResponse>);
void alter_quotas(SecurityServices&, const RequestContext&, AlterQuotasRequest,
                  Reply<AlterQuotasResponse>);
void authorize_alter_quotas(const Access&, AlterQuotasRequest, Reply<AlterQuotasResponse>,
                            Next<AlterQuotasRequest, AlterQuotasResponse>);

}  // namespace oncelog::tools::broker
