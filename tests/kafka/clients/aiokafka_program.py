"""The program of ClientProgramsTest for aiokafka. The argument is the broker's address."""

import asyncio
import sys

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer, TopicPartition

RECORDS = 50
MANY = [f"many-{index}" for index in range(20)]
PAIR = ["left", "right"]


async def produce(address: str) -> None:
    async with AIOKafkaProducer(bootstrap_servers=address) as producer:
        sends = [
            await producer.send(topic, str(number).encode())
            for topic in MANY
            for number in range(RECORDS)
        ]
        await asyncio.gather(*sends)


async def consume(address: str, group: str, topics: list[str], count: int, isolation: str) -> None:
    async with AIOKafkaConsumer(
        *topics,
        bootstrap_servers=address,
        group_id=group,
        auto_offset_reset="earliest",
        isolation_level=isolation,
    ) as consumer:
        for _ in range(count):
            record = await consumer.getone()
            print(record.topic, record.value.decode())


async def transact(address: str) -> None:
    async with AIOKafkaProducer(bootstrap_servers=address, transactional_id="copy") as producer:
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


async def main(address: str) -> None:
    await produce(address)
    await consume(address, "readers", MANY, len(MANY) * RECORDS, "read_uncommitted")
    await transact(address)
    await consume(address, "auditors", PAIR, 4, "read_committed")


if __name__ == "__main__":
    asyncio.run(main(sys.argv[1]))
