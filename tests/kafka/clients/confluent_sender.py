"""The program of LostResponsesTest for librdkafka, which Sender.java describes."""

import sys
import time
from functools import partial

from confluent_kafka import KafkaError, Message, Producer

RECORDS = 300


def report(number: int, error: KafkaError | None, record: Message) -> None:
    if error:
        print("failed", number, error)
    else:
        print("acknowledged", number, record.partition(), record.offset())


def main(address: str, codec: str, first_timestamp: int) -> None:
    producer = Producer(
        {
            "bootstrap.servers": address,
            "enable.idempotence": True,
            "compression.type": codec,
            "batch.num.messages": 5,
            "linger.ms": 0,
            "retry.backoff.ms": 10,
            "reconnect.backoff.ms": 10,
            "reconnect.backoff.max.ms": 50,
        }
    )
    for number in range(RECORDS):
        producer.produce(
            "numbers",
            partition=number % 2,
            key=str(number) if number % 3 else None,
            value=str(number) + "x" * 200,
            headers={"number": str(number)},
            timestamp=first_timestamp + number if first_timestamp else 0,
            on_delivery=partial(report, number),
        )
        time.sleep(0.001)
    producer.flush()


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2], int(sys.argv[3]))
