'use strict';
// The program of LostResponsesTest for KafkaJS, which Sender.java describes. By default it names
// the partitions, and awaits each send. The mode `concurrent` has three sends at a time, and
// `partitioner` sends single records without a partition, so that a retry can choose another one.
const {setTimeout: sleep} = require('node:timers/promises');
const {CompressionTypes, Kafka, Partitioners, logLevel} = require('kafkajs');

const RECORDS = 300;
const CODECS = {none: CompressionTypes.None, gzip: CompressionTypes.GZIP};

const [broker, codec, firstTimestamp, mode] = process.argv.slice(2);
const recordsPerSend = mode === 'partitioner' ? 1 : 6;
const retry = {initialRetryTime: 10, maxRetryTime: 100, retries: 2000};
const producer = new Kafka({
  brokers: [broker], logLevel: logLevel.NOTHING, connectionTimeout: 180000, requestTimeout: 180000,
  retry,
}).producer({idempotent: true, createPartitioner: Partitioners.DefaultPartitioner, retry});

function message(number) {
  return {
    partition: mode === 'partitioner' ? undefined : number % 2,
    key: number % 3 === 0 ? null : String(number),
    value: number + 'x'.repeat(200),
    headers: {number: String(number)},
    timestamp: firstTimestamp === '0' ? undefined : Number(firstTimestamp) + number,
  };
}

async function send(first) {
  const numbers = Array.from({length: recordsPerSend}, (_, index) => first + index);
  let results;
  try {
    results = await producer.send(
        {topic: 'numbers', compression: CODECS[codec], messages: numbers.map(message)});
  } catch (error) {
    for (const number of numbers) console.log(`failed ${number} ${error.name}: ${error.message}`);
    // While KafkaJS reconnects, a send can fail at once. The pause keeps records for afterwards.
    await sleep(20);
    return;
  }
  numbers.forEach((number, index) => {
    const {partition, baseOffset} = results.find(one => one.partition === number % 2) ?? results[0];
    console.log(`acknowledged ${number} ${partition} ${Number(baseOffset) + (index >> 1)}`);
  });
}

let next = 0;
async function sendRemaining() {
  while (next < RECORDS) {
    next += recordsPerSend;
    await send(next - recordsPerSend);
  }
}

async function main() {
  await producer.connect();
  await Promise.all(Array.from({length: mode === 'concurrent' ? 3 : 1}, sendRemaining));
  await producer.disconnect();
}

// A failed connection attempt can leave a timer that would delay the exit.
main().then(() => process.exit(0));
