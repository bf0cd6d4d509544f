"""The program of ClientProgramsTest for librdkafka: ADDRESS [CA-FILE MECHANISM USER PASSWORD]."""

import os
import sys

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition

RECORDS = 50
MANY = [f"many-{index}" for index in range(20)]
PAIR = ["left", "right"]


def check(error: KafkaError | None, _message: object = None) -> None:
    if error:
        raise KafkaException(error)


def stop_if_refused(error: KafkaError) -> None:
    """librdkafka itself retries a failed login until the records time out."""
    if error.code() == KafkaError._AUTHENTICATION:
        print(error, file=sys.stderr, flush=True)
        os._exit(1)  # flush() does not pass on an exception from this callback


def produce(config: dict) -> None:
    producer = Producer(config)
    for topic in MANY:
        for number in range(RECORDS):
            producer.produce(topic, str(number), on_delivery=check)
    producer.flush()


def consume(config: dict, group: str, topics: list[str], count: int, isolation: str) -> None:
    consumer = Consumer(
        config | {"group.id": group, "auto.offset.reset": "earliest", "isolation.level": isolation}
    )
    consumer.subscribe(topics)
    for _ in range(count):
        record = consumer.poll()
        check(record.error())
        print(record.topic(), record.value().decode())
    consumer.close()


def transact(config: dict) -> None:
    producer = Producer(config | {"transactional.id": "copy"})
    source = Consumer(config | {"group.id": "copiers"})
    producer.init_transactions()
    for number in range(3):
        producer.begin_transaction()
        for topic in PAIR:
            producer.produce(topic, f"t{number}", on_delivery=check)
        producer.flush()
        offsets = [TopicPartition("many-0", 0, number + 1)]
        producer.send_offsets_to_transaction(offsets, source.consumer_group_metadata())
        if number == 1:
            producer.abort_transaction()
        else:
            producer.commit_transaction()
    source.close()


def main(address: str, *login: str) -> None:
    config = {"bootstrap.servers": address, "error_cb": stop_if_refused}
    if login:
        names = ["ssl.ca.location", "sasl.mechanism", "sasl.username", "sasl.password"]
        config |= dict(zip(names, login, strict=True)) | {"security.protocol": "SASL_SSL"}
    produce(config)
    consume(config, "readers", MANY, len(MANY) * RECORDS, "read_uncommitted")
    transact(config)
    consume(config, "auditors", PAIR, 4, "read_committed")


if __name__ == "__main__":
    main(*sys.argv[1:])
