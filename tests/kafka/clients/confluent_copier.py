"""The program of ExactlyOnceTest for librdkafka: ADDRESS TRANSACTIONAL-ID."""

import sys
import time

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition


def copy(consumer: Consumer, producer: Producer) -> None:
    """poll() runs rebalances, so the record belongs to the epoch that is current after it."""
    record = consumer.poll(0.1)
    if record is None or record.error():
        return
    membership = consumer.consumer_group_metadata()
    producer.begin_transaction()
    producer.produce("output", record.value())
    time.sleep(0.01)
    offset = TopicPartition(record.topic(), record.partition(), record.offset() + 1)
    producer.send_offsets_to_transaction([offset], membership)
    producer.commit_transaction()
    print("committed", flush=True)


def main(address: str, transactional_id: str) -> None:
    config = {"bootstrap.servers": address, "reconnect.backoff.max.ms": 300}
    config["metadata.recovery.strategy"] = "none"  # see docs/reference/broker.md#tested-clients
    while True:
        producer = Producer(config | {"transactional.id": transactional_id})
        consumer = Consumer(
            config
            | {
                "group.id": "copiers",
                "group.protocol": "consumer",
                "auto.offset.reset": "earliest",
                "enable.auto.commit": False,
            }
        )
        try:
            producer.init_transactions()
            consumer.subscribe(["^inp.*"])
            while True:
                copy(consumer, producer)
        except KafkaException as error:
            print(error, file=sys.stderr)
            consumer.close()


if __name__ == "__main__":
    main(*sys.argv[1:])
