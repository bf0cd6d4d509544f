'use strict';
// A client on kafkajs, for the tests: one command, then it ends.
//
//   produce BROKER TOPIC VALUE...                    idempotent, key and value the same
//   transact BROKER TOPIC ID commit|abort VALUE...   in one transaction
//   fence BROKER TOPIC ID                            prints what the first of two instances is told
//   transform BROKER FROM TO ID GROUP END            copies values as "js:<value>" until it reads END
//   consume BROKER TOPIC committed|all END           prints values until each partition had END
//   admin BROKER TOPIC GROUP                        prints what there is of a group, and deletes it
//   end BROKER TOPIC END                             puts END into each partition
const {Kafka, Partitioners, logLevel} = require('kafkajs');

const [command, broker, topic, ...rest] = process.argv.slice(2);
const kafka = new Kafka({clientId: 'kafkajs', brokers: [broker], logLevel: logLevel.NOTHING,
                         connectionTimeout: 180000, requestTimeout: 180000,
                         retry: {initialRetryTime: 50, retries: 20}});
const createPartitioner = Partitioners.DefaultPartitioner;
const messages = values => values.map(value => ({key: value, value}));

function transactional(id) {
  return kafka.producer({createPartitioner, transactionalId: id, idempotent: true,
                         maxInFlightRequests: 1});
}

async function partitionsOf(name) {
  const admin = kafka.admin();
  await admin.connect();
  const {topics} = await admin.fetchTopicMetadata({topics: [name]});
  await admin.disconnect();
  return topics[0].partitions.map(one => one.partitionId);
}

const commands = {
  async produce(...values) {
    const producer = kafka.producer({createPartitioner, idempotent: true, maxInFlightRequests: 1});
    await producer.connect();
    await producer.send({topic, acks: -1, messages: messages(values)});
    await producer.disconnect();
  },

  async end(value) {
    const producer = kafka.producer({createPartitioner});
    await producer.connect();
    const partitions = await partitionsOf(topic);
    await producer.send({topic, acks: -1,
                         messages: partitions.map(partition => ({partition, value}))});
    await producer.disconnect();
  },

  async admin(groupId) {
    const admin = kafka.admin();
    await admin.connect();
    const names = async () => (await admin.listGroups()).groups.map(group => group.groupId).join();
    const {groups: [group]} = await admin.describeGroups([groupId]);
    const [offsets] = await admin.fetchOffsets({groupId, topics: [topic]});
    console.log(await names(), group.state, group.protocolType, offsets.partitions[0].offset);
    await admin.deleteGroups([groupId]);
    console.log('left: ' + await names());
    await admin.disconnect();
  },

  async transact(id, how, ...values) {
    const producer = transactional(id);
    await producer.connect();
    const transaction = await producer.transaction();
    await transaction.send({topic, messages: messages(values)});
    await (how === 'commit' ? transaction.commit() : transaction.abort());
    await producer.disconnect();
  },

  async fence(id) {
    const first = transactional(id);
    await first.connect();
    const old = await first.transaction();
    await old.send({topic, messages: messages(['old'])});
    const second = transactional(id);
    await second.connect();
    const transaction = await second.transaction();
    await transaction.send({topic, messages: messages(['new'])});
    await transaction.commit();
    try {
      await old.send({topic, messages: messages(['late'])});
      await old.commit();
      console.log('the first instance went on');
    } catch (error) {
      console.log((error.cause || error).type || error.type || error.message);
    }
    await second.disconnect();
    await first.disconnect();
  },

  async transform(to, id, groupId, end) {
    const producer = transactional(id);
    await producer.connect();
    const consumer = kafka.consumer({groupId, readUncommitted: false, maxWaitTimeInMs: 100});
    await consumer.connect();
    await consumer.subscribe({topic, fromBeginning: true});
    const left = new Set(await partitionsOf(topic));
    await new Promise((resolve, reject) => consumer.run({
      autoCommit: false,
      eachBatch: async ({batch}) => {
        const values = batch.messages.map(message => message.value.toString());
        const transaction = await producer.transaction();
        const results = values.filter(value => value !== end).map(value => 'js:' + value);
        if (results.length) await transaction.send({topic: to, messages: messages(results)});
        const offset = (BigInt(batch.lastOffset()) + 1n).toString();
        await transaction.sendOffsets({consumerGroupId: groupId, topics: [
          {topic, partitions: [{partition: batch.partition, offset}]}]});
        await transaction.commit();
        if (values.includes(end)) left.delete(batch.partition);
        if (left.size === 0) resolve();
      },
    }).catch(reject));
    await consumer.disconnect();
    await producer.disconnect();
    // A commit is acknowledged before its markers are written, and kafkajs cannot ask for stable
    // offsets. Initializing the transactional id again waits for the markers.
    const successor = transactional(id);
    await successor.connect();
    await successor.transaction();
    await successor.disconnect();
  },

  async consume(isolation, end) {
    const left = new Set(await partitionsOf(topic));
    const consumer = kafka.consumer({groupId: 'reader-' + process.pid + '-' + Date.now(),
                                     readUncommitted: isolation === 'all', maxWaitTimeInMs: 100});
    await consumer.connect();
    await consumer.subscribe({topic, fromBeginning: true});
    const found = [];
    await new Promise((resolve, reject) => consumer.run({
      autoCommit: false,
      eachMessage: async ({partition, message}) => {
        const value = message.value === null ? 'null' : message.value.toString();
        if (value === end) left.delete(partition); else found.push(value);
        if (left.size === 0) resolve();
      },
    }).catch(reject));
    await consumer.disconnect();
    // The process must not end before the pipe has taken it.
    const text = found.map(value => value + '\n').join('');
    await new Promise(taken => process.stdout.write(text, taken));
  },
};

commands[command](...rest).then(() => process.exit(0), error => {
  console.error(error);
  process.exit(1);
});
