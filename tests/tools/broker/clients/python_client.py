"""A client on python3-kafka, which speaks the protocol of ten years ago.

produce BROKER TOPIC VALUE...     waits for each acknowledgement
consume BROKER TOPIC GROUP COUNT  prints COUNT values, commits, and leaves the group
"""
import sys

from kafka import KafkaConsumer, KafkaProducer


def produce(broker, topic, *values):
    producer = KafkaProducer(bootstrap_servers=broker, acks="all", retries=5,
                             compression_type="gzip")
    for value in values:
        producer.send(topic, key=value.encode(), value=value.encode()).get(timeout=20)
    producer.close()


def consume(broker, topic, group, count):
    consumer = KafkaConsumer(topic, bootstrap_servers=broker, group_id=group,
                             auto_offset_reset="earliest", enable_auto_commit=False,
                             consumer_timeout_ms=180000)
    left = int(count)
    while left > 0:
        print(next(consumer).value.decode())
        left -= 1
    consumer.commit()
    consumer.close()


{"produce": produce, "consume": consume}[sys.argv[1]](*sys.argv[2:])
