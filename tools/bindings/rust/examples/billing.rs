//! Appends an order, and writes exactly one invoice for each order that has none yet.

use oncelog::{Batch, Consumer, Coordinator, Log, OffsetStore, Producer, Record, Store};
use std::time::Duration;

fn main() -> oncelog::Result<()> {
    let store = Store::open_paths(&["data"], &[])?;
    let orders = store.open_log("orders", 0, &[])?;
    let invoices = store.open_log("invoices", 0, &[])?;
    let offsets = OffsetStore::open(&store, &[])?;
    let coordinator = Coordinator::open(&store, &[])?;
    orders.append(Batch::new(&[Record::new("tea")])?)?;

    // Open the producer first: that aborts any transaction left by an earlier run.
    let settings = [("transactional.id", "billing")];
    let mut producer = Producer::open(&coordinator, Some(&offsets), &settings)?;
    let settings = [("group.id", "billing")];
    let mut consumer = Consumer::open(&store, Some(&offsets), &[("orders", 0)], &settings)?;

    producer.begin()?;
    let billed = bill(&mut consumer, &mut producer, &invoices);
    if billed.is_err() {
        producer.abort()?;
        consumer.rewind()?; // a further attempt then reads the same orders
    }
    billed
} // dropping the last handle closes the store

fn bill(consumer: &mut Consumer, producer: &mut Producer, invoices: &Log) -> oncelog::Result<()> {
    for order in consumer.poll(Duration::ZERO)? {
        let invoice = format!("invoice for order {}", order.record.offset);
        producer.send(invoices, &Record::new(&invoice))?;
        println!("{invoice}");
    }
    producer.send_positions(consumer)?;
    producer.commit() // invoices and offsets, or neither
}
