"""The program of ClientProgramsTest for aiokafka: ADDRESS [CA-FILE MECHANISM USER PASSWORD]."""

import asyncio
import ssl
import sys

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer, TopicPartition

RECORDS = 50
MANY = [f"many-{index}" for index in range(20)]
PAIR = ["left", "right"]


async def produce(config: dict) -> None:
    async with AIOKafkaProducer(**config) as producer:
        sends = [
            await producer.send(topic, str(number).encode())
            for topic in MANY
            for number in range(RECORDS)
        ]
        await asyncio.gather(*sends)


async def consume(config: dict, group: str, topics: list[str], count: int, isolation: str) -> None:
    async with AIOKafkaConsumer(
        *topics,
        **config,
        group_id=group,
        auto_offset_reset="earliest",
        isolation_level=isolation,
    ) as consumer:
        for _ in range(count):
            record = await consumer.getone()
            print(record.topic, record.value.decode())


async def transact(config: dict) -> None:
    async with AIOKafkaProducer(**config, transactional_id="copy") as producer:
        for number in range(3):
            await producer.begin_transaction()
            for topic in PAIR:
                await producer.send_and_wait(topic, f"t{number}".encode())
            offsets = {TopicPartition("many-0", 0): number + 1}
            await producer.send_offsets_to_transaction(offsets, "copiers")
            if number == 1:
                await producer.abort_transaction()
            else:
                await producer.commit_transaction()


def sasl_ssl(ca_file: str, mechanism: str, user: str, password: str) -> dict:
    return {
        "security_protocol": "SASL_SSL",
        "ssl_context": ssl.create_default_context(cafile=ca_file),
        "sasl_mechanism": mechanism,
        "sasl_plain_username": user,
        "sasl_plain_password": password,
    }


async def main(address: str, *login: str) -> None:
    config = {"bootstrap_servers": address} | (sasl_ssl(*login) if login else {})
    await produce(config)
    await consume(config, "readers", MANY, len(MANY) * RECORDS, "read_uncommitted")
    await transact(config)
    await consume(config, "auditors", PAIR, 4, "read_committed")


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
