# One scenario per API, which ProtocolVersionsTest runs in every offered version.
#
#   api         the step's API, if it is shared between scenarios; other APIs use their latest version
#   from        the first tested version to which the step applies
#   authorizer  limits the step to the run with (true) or without (false) an authorizer
#   differs     the reason why the control run on Kafka skips the step
#   send        the fields of all versions; each version takes those that it has
#   expect      response fields, checked in the versions that have them. Each element of a list
#               must occur in the response. `=x` assigns a variable and `$x` reads it.
#
# $name is unique to each run. $batch has three records; the second has no key and is the newest.

API_VERSIONS:
  - send: {client_software_name: test, client_software_version: "1"}
    expect:
      error_code: 0
      api_keys: [{api_key: 3, min_version: 0, max_version: 13}]
      finalized_features: [{name: transaction.version, min_version_level: 2, max_version_level: 2}]
  - from: 4
    send: {client_software_name: test, client_software_version: "1"}
    expect:
      supported_features: [{name: transaction.version, min_version: 0, max_version: 2}]

DESCRIBE_CLUSTER:
  - send: &cluster
      {include_cluster_authorized_operations: true, endpoint_type: 1, include_fenced_brokers: false}
    expect:
      error_code: 0
      endpoint_type: 1
      controller_id: $node
      brokers: [{broker_id: $node, host: 127.0.0.1, port: $port, rack: null, is_fenced: false}]
      cluster_authorized_operations: 8096
  - {from: 1, send: {<<: *cluster, endpoint_type: 2}, expect: {error_code: 114}}

# Topics

CREATE_TOPICS:
  - &create
    api: CREATE_TOPICS
    send:
      topics:
        - name: $name
          num_partitions: -1
          replication_factor: -1
          assignments: [{partition_index: 0, broker_ids: [$node]}]
          configs: [{name: retention.ms, value: "-1"}]
      timeout_ms: 60000
      validate_only: false
    expect:
      topics:
        - name: $name
          topic_id: =topicId
          error_code: 0
          num_partitions: 1
          replication_factor: 1
          configs: [{name: retention.ms, value: "-1", config_source: 1, is_sensitive: false}]

METADATA:
  - *create
  - &metadata
    api: METADATA
    send: &metadataRequest
      topics: [{name: $name, topic_id: null}]
      allow_auto_topic_creation: false
      include_cluster_authorized_operations: true
      include_topic_authorized_operations: true
    expect: &metadataResponse
      brokers: [{node_id: $node, host: 127.0.0.1, port: $port}]
      controller_id: $node
      topics:
        - error_code: 0
          name: $name
          topic_id: $topicId
          is_internal: false
          topic_authorized_operations: 3576
          partitions:
            - {partition_index: 0, leader_id: $node, leader_epoch: 0, replica_nodes: [$node],
               isr_nodes: [$node], offline_replicas: []}
      cluster_authorized_operations: 8096
      error_code: 0
  - from: 12
    send: {<<: *metadataRequest, topics: [{name: null, topic_id: $topicId}]}
    expect: *metadataResponse
  - from: 12
    send: {<<: *metadataRequest, topics: [{name: null, topic_id: dW5rbm93bi10b3BpYy1pZA}]}
    expect: {topics: [{error_code: 100, name: null, topic_id: dW5rbm93bi10b3BpYy1pZA}]}

CREATE_PARTITIONS:
  - *create
  - send:
      topics: [{name: $name, count: 2, assignments: [{broker_ids: [$node]}]}]
      timeout_ms: 60000
      validate_only: false
    expect: {results: [{name: $name, error_code: 0}]}
  - {<<: *metadata, expect: {topics: [{partitions: [{partition_index: 1}]}]}}

DELETE_TOPICS:
  - *create
  - send: {topics: [{name: null, topic_id: $topicId}], topic_names: [$name], timeout_ms: 60000}
    expect: {responses: [{name: $name, topic_id: $topicId, error_code: 0}]}
  - {<<: *metadata, expect: {topics: [{error_code: 3}]}}

INCREMENTAL_ALTER_CONFIGS:
  - *create
  - &compact
    api: INCREMENTAL_ALTER_CONFIGS
    send:
      resources:
        - resource_type: 2
          resource_name: $name
          configs: [{name: cleanup.policy, config_operation: 0, value: compact}]
      validate_only: false
    expect: {responses: [{error_code: 0, resource_type: 2, resource_name: $name}]}
  - &isCompacted
    api: DESCRIBE_CONFIGS
    send:
      resources: [{resource_type: 2, resource_name: $name, configuration_keys: [cleanup.policy]}]
      include_synonyms: true
      include_documentation: false
    expect:
      results:
        - error_code: 0
          resource_name: $name
          configs:
            - {name: cleanup.policy, value: compact, read_only: false, is_default: false,
               config_source: 1, synonyms: [{name: cleanup.policy, value: compact, source: 1}]}

ALTER_CONFIGS: [*create, {<<: *compact, api: ALTER_CONFIGS}, *isCompacted]

DESCRIBE_CONFIGS: [*create, *compact, *isCompacted]

LIST_PARTITION_REASSIGNMENTS:
  - send: {timeout_ms: 60000, topics: [{name: $name, partition_indexes: [0]}]}
    expect: {error_code: 0, topics: []}

# Records

PRODUCE:
  - *create
  - &produce
    api: PRODUCE
    send: &produceRequest
      transactional_id: null
      acks: -1
      timeout_ms: 60000
      topic_data: [{name: $name, partition_data: [{index: 0, records: $batch}]}]
    expect: &produced
      responses:
        - name: $name
          partition_responses:
            - {error_code: 0, base_offset: 0, log_append_time_ms: -1, log_start_offset: 0}
  - *compact
  - send: *produceRequest
    expect:
      responses:
        - partition_responses:
            - {error_code: 87, base_offset: -1, log_start_offset: 0, error_message: =reason,
               record_errors: [{batch_index: 1, batch_index_error_message: =reason}]}

FETCH:
  - *create
  - *produce
  - send: &fetch
      replica_id: -1
      max_wait_ms: 2
      min_bytes: 1
      max_bytes: 5000
      isolation_level: 1
      session_id: 0
      session_epoch: -1
      topics:
        - topic: $name
          topic_id: $topicId
          partitions:
            - &position
              {partition: 0, current_leader_epoch: 0, fetch_offset: 1, last_fetched_epoch: -1,
               log_start_offset: -1, partition_max_bytes: 4000}
      forgotten_topics_data: [{topic: $name, topic_id: $topicId, partitions: [5]}]
      rack_id: rack
    expect:
      error_code: 0
      responses:
        - topic: $name
          topic_id: $topicId
          partitions:
            - {error_code: 0, high_watermark: 3, last_stable_offset: 3, log_start_offset: 0,
               aborted_transactions: [], preferred_read_replica: -1, records: $batch}
  - from: 12
    send:
      <<: *fetch
      topics:
        - topic: $name
          topic_id: $topicId
          partitions: [{<<: *position, fetch_offset: 8, last_fetched_epoch: 0}]
    expect:
      responses: [{partitions: [{error_code: 0, diverging_epoch: {epoch: 0, end_offset: 3}}]}]
  - from: 13
    send: {<<: *fetch, topics: [{topic_id: dW5rbm93bi10b3BpYy1pZA, partitions: [*position]}]}
    expect: {responses: [{partitions: [{error_code: 100}]}]}
  - from: 16
    differs: Only a negative epoch is older than a new topic's, and Kafka ignores those.
    send:
      <<: *fetch
      topics: [{topic_id: $topicId, partitions: [{<<: *position, current_leader_epoch: -2}]}]
    expect:
      responses:
        - partitions: [{error_code: 74, current_leader: {leader_id: $node, leader_epoch: 0}}]
      node_endpoints: [{node_id: $node, host: 127.0.0.1, port: $port}]

LIST_OFFSETS:
  - *create
  - *produce
  - send: &listOffsets
      replica_id: -1
      isolation_level: 1
      topics:
        - name: $name
          partitions:
            - &lookup {partition_index: 0, current_leader_epoch: -1, timestamp: 1700000000001}
      timeout_ms: 60000
    expect: &newest
      topics:
        - partitions: [{error_code: 0, timestamp: 1700000000009, offset: 1, leader_epoch: 0}]
  - from: 7
    send: {<<: *listOffsets, topics: [{name: $name, partitions: [{<<: *lookup, timestamp: -3}]}]}
    expect: *newest
  - from: 8
    send: {<<: *listOffsets, topics: [{name: $name, partitions: [{<<: *lookup, timestamp: -4}]}]}
    expect: {topics: [{partitions: [{error_code: 0, offset: 0}]}]}
  - from: 9
    send: {<<: *listOffsets, topics: [{name: $name, partitions: [{<<: *lookup, timestamp: -5}]}]}
    expect: {topics: [{partitions: [{error_code: 0, offset: -1}]}]}

OFFSET_FOR_LEADER_EPOCH:
  - *create
  - *produce
  - send:
      replica_id: -1
      topics:
        - {topic: $name, partitions: [{partition: 0, current_leader_epoch: -1, leader_epoch: 0}]}
    expect: {topics: [{partitions: [{error_code: 0, leader_epoch: 0, end_offset: 3}]}]}

DELETE_RECORDS:
  - *create
  - *produce
  - send:
      {topics: [{name: $name, partitions: [{partition_index: 0, offset: 2}]}], timeout_ms: 60000}
    expect: {topics: [{name: $name, partitions: [{low_watermark: 2, error_code: 0}]}]}

DESCRIBE_LOG_DIRS:
  - *create
  - *produce
  - send: {topics: [{topic: $name, partitions: [0, 9]}]}
    expect: &logDirs
      error_code: 0
      results:
        - error_code: 0
          log_dir: $directory
          topics:
            - name: $name
              partitions: [{partition_size: $batchSize, offset_lag: 0, is_future_key: false}]
  - {send: {topics: null}, expect: *logDirs}

# Groups

FIND_COORDINATOR:
  - send: {key: $name, key_type: 1, coordinator_keys: [$name, second]}
    expect:
      <<: &coordinator {error_code: 0, node_id: $node, host: 127.0.0.1, port: $port}
      coordinators: [{<<: *coordinator, key: $name}, {<<: *coordinator, key: second}]

JOIN_GROUP:
  - from: 4
    send: &joinRequest
      group_id: $name
      session_timeout_ms: 600000
      rebalance_timeout_ms: 500000
      member_id: $member
      group_instance_id: null
      protocol_type: work
      protocols: [{name: even, metadata: wishes}]
      reason: test
    expect: {error_code: 79, generation_id: -1, member_id: =member}
  - send: *joinRequest
    expect: &joined
      error_code: 0
      generation_id: 1
      protocol_type: work
      protocol_name: even
      member_id: =member
      leader: $member
      skip_assignment: false
      members: [{member_id: $member, metadata: wishes}]

SYNC_GROUP:
  - &join
    api: JOIN_GROUP
    send: {<<: *joinRequest, member_id: "", group_instance_id: one}
    expect: *joined
  - &sync
    api: SYNC_GROUP
    send:
      <<: &member {group_id: $name, generation_id: 1, member_id: $member, group_instance_id: one}
      protocol_type: work
      protocol_name: even
      assignments: [{member_id: $member, assignment: share}]
    expect: {error_code: 0, protocol_type: work, protocol_name: even, assignment: share}
  - {<<: *join, expect: {<<: *joined, skip_assignment: true}}

HEARTBEAT:
  - *join
  - *sync
  - {send: *member, expect: {error_code: 0}}
  - {send: {<<: *member, generation_id: 5}, expect: {error_code: 22}}

LEAVE_GROUP:
  - *join
  - send: {<<: *member, members: [{<<: *member, reason: done}]}
    expect: {error_code: 0, members: [{member_id: $member, group_instance_id: one, error_code: 0}]}

DESCRIBE_GROUPS:
  - *join
  - *sync
  - send: {groups: [$name], include_authorized_operations: true}
    expect:
      groups:
        - error_code: 0
          group_id: $name
          group_state: Stable
          protocol_type: work
          protocol_data: even
          authorized_operations: 3400
          members:
            - {member_id: $member, group_instance_id: one, client_id: java, client_host: /127.0.0.1,
               member_metadata: wishes, member_assignment: share}
  - from: 6
    send: {groups: [absent], include_authorized_operations: false}
    expect: {groups: [{error_code: 69, error_message: =reason, group_state: Dead}]}

LIST_GROUPS:
  - *join
  - *sync
  - send: {states_filter: [STABLE], types_filter: [Classic]}
    expect:
      groups: [{group_id: $name, protocol_type: work, group_state: Stable, group_type: classic}]
  - {from: 5, send: {states_filter: [], types_filter: [share]}, expect: {groups: []}}

OFFSET_COMMIT:
  - *create
  - &commit
    api: OFFSET_COMMIT
    send: &commitRequest
      group_id: $name
      generation_id_or_member_epoch: -1
      member_id: ""
      group_instance_id: null
      retention_time_ms: -1
      topics:
        - name: $name
          partitions:
            - {partition_index: 0, committed_offset: 42, committed_leader_epoch: -1,
               commit_timestamp: -1, committed_metadata: note}
    expect: &accepted {topics: [{name: $name, partitions: [{partition_index: 0, error_code: 0}]}]}
  - &fetchOffsets
    api: OFFSET_FETCH
    send:
      group_id: $name
      topics: &partitionZero [{name: $name, partition_indexes: [0]}]
      groups:
        - {group_id: $name, member_id: null, member_epoch: -1, topics: *partitionZero}
        - {group_id: absent, member_id: null, member_epoch: -1, topics: null}
      require_stable: true
    expect:
      error_code: 0
      topics: &offsets
        - name: $name
          partitions: [{committed_offset: 42, committed_leader_epoch: -1, metadata: note}]
      groups: [{group_id: $name, topics: *offsets, error_code: 0}, {group_id: absent, topics: []}]

OFFSET_FETCH: [*create, *commit, *fetchOffsets]

OFFSET_DELETE:
  - *create
  - *commit
  - {send: *commitRequest, expect: {<<: *accepted, error_code: 0}}
  - {<<: *fetchOffsets, expect: {groups: [{topics: [{partitions: [{committed_offset: -1}]}]}]}}

DELETE_GROUPS:
  - *create
  - *commit
  - send: {groups_names: [$name, absent]}
    expect: {results: [{group_id: $name, error_code: 0}, {group_id: absent, error_code: 69}]}

CONSUMER_GROUP_HEARTBEAT:
  - *create
  - &consumerJoin
    api: CONSUMER_GROUP_HEARTBEAT
    send: &consumer
      {group_id: $name, member_id: m, member_epoch: 0, instance_id: null, rack_id: east,
       rebalance_timeout_ms: 1000, subscribed_topic_names: [$name], subscribed_topic_regex: null,
       server_assignor: range, topic_partitions: []}
    expect:
      error_code: 0
      member_id: m
      member_epoch: =epoch
      heartbeat_interval_ms: 5000
      assignment: {topic_partitions: [{topic_id: =topicId, partitions: [0]}]}
  - send: {<<: *consumer, member_epoch: $epoch, rebalance_timeout_ms: -1,
           topic_partitions: [{topic_id: $topicId, partitions: [0]}]}
    expect: {error_code: 0, assignment: null}
  - {from: 1, send: {<<: *consumer, subscribed_topic_regex: "("}, expect: {error_code: 128}}
  - send: {<<: *consumer, member_id: n, instance_id: two, subscribed_topic_regex: "ord.*"}
    expect: {error_code: 0}
  - {send: {<<: *consumer, member_id: n, instance_id: two, member_epoch: -2}, expect: {member_epoch: -2}}
  - {send: {<<: *consumer, member_id: n, member_epoch: -1}, expect: {member_epoch: -1}}
  - {send: {<<: *consumer, member_epoch: -1}, expect: {member_epoch: -1}}

CONSUMER_GROUP_DESCRIBE:
  - *create
  - *consumerJoin
  - send: {group_ids: [$name, absent], include_authorized_operations: true}
    expect:
      groups:
        - {group_id: absent, error_code: 69}
        - group_id: $name
          group_state: Stable
          group_epoch: $epoch
          assignment_epoch: $epoch
          assignor_name: range
          members:
            - member_id: m
              rack_id: east
              member_type: 1
              subscribed_topic_names: [$name]
              assignment: &owned
                {topic_partitions: [{topic_id: $topicId, topic_name: $name, partitions: [0]}]}
              target_assignment: *owned

# Transactions

INIT_PRODUCER_ID:
  - &init
    api: INIT_PRODUCER_ID
    send:
      {transactional_id: $name, transaction_timeout_ms: 600000, producer_id: -1, producer_epoch: -1}
    expect: {error_code: 0, producer_id: =producer, producer_epoch: 0}
  - {<<: *init, expect: {error_code: 0, producer_id: $producer, producer_epoch: 1}}

ADD_OFFSETS_TO_TXN:
  - *init
  - &addOffsets
    api: ADD_OFFSETS_TO_TXN
    send:
      <<: &producer {transactional_id: $name, producer_id: $producer, producer_epoch: 0}
      group_id: $name
    expect: {error_code: 0}

ADD_PARTITIONS_TO_TXN:
  - *create
  - *init
  - from: 5
    send:
      transactions:
        - {<<: *producer, verify_only: true, topics: &txnTopics [{name: $name, partitions: [0]}]}
    expect:
      results_by_transaction:
        - topic_results: [{results_by_partition: [{partition_error_code: 120}]}]
  - &addPartitions
    api: ADD_PARTITIONS_TO_TXN
    send:
      transactions: [{<<: *producer, verify_only: false, topics: *txnTopics}]
      v3_and_below_transactional_id: $name
      v3_and_below_producer_id: $producer
      v3_and_below_producer_epoch: 0
      v3_and_below_topics: *txnTopics
    expect:
      error_code: 0
      results_by_topic_v3_and_below: &added
        - {name: $name, results_by_partition: [{partition_index: 0, partition_error_code: 0}]}
      results_by_transaction: [{transactional_id: $name, topic_results: *added}]

TXN_OFFSET_COMMIT:
  - *create
  - *init
  - *addOffsets
  - {send: {<<: [*producer, *commitRequest]}, expect: *accepted}
  - {<<: *fetchOffsets, expect: {groups: [{topics: [{partitions: [{error_code: 88}]}]}]}}

END_TXN:
  - *init
  - *addOffsets
  - send: {<<: *producer, committed: true}
    expect: {error_code: 0, producer_id: $producer, producer_epoch: 1}

DESCRIBE_TRANSACTIONS:
  - *create
  - *init
  - *addPartitions
  - send: {transactional_ids: [$name]}
    expect:
      transaction_states:
        - {<<: *producer, error_code: 0, transaction_state: Ongoing, transaction_timeout_ms: 600000,
           topics: [{topic: $name, partitions: [0]}]}

LIST_TRANSACTIONS:
  - *init
  - send: {state_filters: [Empty, Odd], producer_id_filters: [$producer], duration_filter: -1}
    expect:
      unknown_state_filters: [Odd]
      transaction_states:
        - {transactional_id: $name, producer_id: $producer, transaction_state: Empty}

DESCRIBE_PRODUCERS:
  - *create
  - &produceIdempotent
    api: PRODUCE
    send:
      <<: *produceRequest
      topic_data: [{name: $name, partition_data: [{index: 0, records: $idempotentBatch}]}]
    expect: *produced
  - send: {topics: *partitionZero}
    expect:
      topics:
        - partitions:
            - active_producers:
                - {producer_id: 9, producer_epoch: 4, last_sequence: 0, coordinator_epoch: -1,
                   last_timestamp: 1700000000000, current_txn_start_offset: -1}

WRITE_TXN_MARKERS:
  - *create
  - *produceIdempotent
  - send:
      markers:
        - {producer_id: 9, producer_epoch: 3, transaction_result: false, topics: *partitionZero,
           coordinator_epoch: 2, transaction_version: 2}
    expect: {markers: [{producer_id: 9, topics: [{name: $name, partitions: [{error_code: 47}]}]}]}

# Security. SecuredBrokerTest has the SASL exchanges; this listener is PLAINTEXT.

SASL_HANDSHAKE:
  - {send: {mechanism: PLAIN}, expect: {error_code: 34, mechanisms: []}}

SASL_AUTHENTICATE:
  - send: {auth_bytes: "\0user\0password"}
    expect: {error_code: 34, auth_bytes: "", session_lifetime_ms: 0}

CREATE_ACLS:
  - &createAcl
    api: CREATE_ACLS
    authorizer: true
    send: &createAclRequest
      creations:
        - &acl {resource_type: 2, resource_name: $name, resource_pattern_type: 3,
                principal: "User:a", host: "*", operation: 3, permission_type: 3}
    expect: {results: [{error_code: 0}]}
  - authorizer: true
    send: {creations: [{<<: *acl, resource_type: 4}]}
    expect: {results: [{error_code: 42}]}
  - {authorizer: false, send: *createAclRequest, expect: {results: [{error_code: 54}]}}

DESCRIBE_ACLS:
  - *createAcl
  - &describeAcl
    api: DESCRIBE_ACLS
    authorizer: true
    send: &aclFilter
      {resource_type_filter: 1, resource_name_filter: $name, pattern_type_filter: 3,
       principal_filter: null, host_filter: null, operation: 1, permission_type: 1}
    expect:
      error_code: 0
      resources:
        - {resource_type: 2, resource_name: $name, pattern_type: 3,
           acls: [{principal: "User:a", host: "*", operation: 3, permission_type: 3}]}
  - {authorizer: false, send: *aclFilter, expect: {error_code: 54, resources: []}}

DELETE_ACLS:
  - *createAcl
  - authorizer: true
    send: {filters: [*aclFilter]}
    expect:
      filter_results:
        - error_code: 0
          matching_acls:
            - {error_code: 0, resource_type: 2, resource_name: $name, pattern_type: 3,
               principal: "User:a", host: "*", operation: 3, permission_type: 3}
  - {<<: *describeAcl, expect: {error_code: 0, resources: []}}
  - authorizer: false
    send: {filters: [*aclFilter]}
    expect: {filter_results: [{error_code: 54, matching_acls: []}]}

ALTER_USER_SCRAM_CREDENTIALS:
  - &createUser
    api: ALTER_USER_SCRAM_CREDENTIALS
    send:
      deletions: []
      upsertions:
        - &credential {name: $name, mechanism: 1, iterations: 8192, salt: salt,
                       salted_password: thirty-two-bytes-as-from-sha-256}
    expect: {results: [{user: $name, error_code: 0}]}
  - send: {deletions: [], upsertions: [{<<: *credential, iterations: 1}]}
    expect: {results: [{user: $name, error_code: 93}]}
  - send: {deletions: [{name: $name, mechanism: 2}], upsertions: []}
    expect: {results: [{user: $name, error_code: 91}]}
  - send: {deletions: [{name: $name, mechanism: 1}], upsertions: []}
    expect: {results: [{user: $name, error_code: 0}]}

DESCRIBE_USER_SCRAM_CREDENTIALS:
  - *createUser
  - send: {users: [{name: $name}, {name: nobody}]}
    expect:
      error_code: 0
      results:
        - {user: $name, error_code: 0, credential_infos: [{mechanism: 1, iterations: 8192}]}
        - {user: nobody, error_code: 91, credential_infos: []}

DESCRIBE_CLIENT_QUOTAS:
  - send: {components: [{entity_type: user, match_type: 0, match: $name}], strict: false}
    expect: {error_code: 0, entries: []}

ALTER_CLIENT_QUOTAS:
  - differs: oncelog has no quotas
    send:
      entries:
        - entity: &quotaEntity [{entity_type: user, entity_name: $name}]
          ops: [{key: producer_byte_rate, value: 1000.0, remove: false}]
      validate_only: false
    expect: {entries: [{error_code: 42, entity: *quotaEntity}]}
