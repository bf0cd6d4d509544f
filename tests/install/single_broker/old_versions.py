"""Uses the example broker with kafka-python, which sends old request versions: old_versions.py BROKER"""

import subprocess
import sys

import kafka


def check(address):
    partition = kafka.TopicPartition("orders", 1)
    producer = kafka.KafkaProducer(bootstrap_servers=address)
    for offset, value in enumerate([b"tea", b"cake"]):
        assert producer.send("orders", value, partition=1).get(60).offset == offset
    producer.close()
    for value in [b"tea", b"cake"]:  # the second consumer resumes at the commit of the first
        consumer = kafka.KafkaConsumer(
            bootstrap_servers=address,
            group_id="shop",
            auto_offset_reset="earliest",
            enable_auto_commit=False,
        )
        consumer.assign([partition])
        assert consumer.poll(60000, max_records=1)[partition][0].value == value
        consumer.commit()
        consumer.close()


with subprocess.Popen([sys.argv[1], "old", "0", "orders:2"], stdout=subprocess.PIPE) as broker:
    try:
        check(broker.stdout.readline().split()[-1].decode())
    finally:
        broker.kill()
print("ok  kafka-python", kafka.__version__, "produced, fetched and resumed")
