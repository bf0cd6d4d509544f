// Makes the Kafka client's names available throughout `migrate`.
#pragma once

#include "tools/common/kafka_client/admin.h"
#include "tools/common/kafka_client/admin_request.h"
#include "tools/common/kafka_client/client.h"

namespace oncelog::tools::migrate {

using kafka_client::AdminRequest;
using kafka_client::alter_topic;
using kafka_client::check_client_properties;
using kafka_client::check_connection;
using kafka_client::Client;
using kafka_client::ClusterLayout;
using kafka_client::Connection;
using kafka_client::create_topic;
using kafka_client::describe_broker;
using kafka_client::describe_topic;
using kafka_client::DescribedConfig;
using kafka_client::load_rdkafka;
using kafka_client::NewTopic;
using kafka_client::Owned;
using kafka_client::rd;
using kafka_client::retry_while_busy;
using kafka_client::validate_overrides;

}  // namespace oncelog::tools::migrate
