//! Appends an order, and writes exactly one invoice for each order that has none yet.

use oncelog::{Batch, Consumer, Coordinator, OffsetStore, Producer, Record, Store};
use std::time::Duration;

fn main() -> oncelog::Result<()> {
    let store = Store::open(&[("log.dirs", "data")])?;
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
    for order in consumer.poll(Duration::ZERO)? {
        let invoice = format!("invoice for order {}", order.record.offset);
        producer.send(&invoices, &Record::new(&invoice))?;
        println!("{invoice}");
    }
    producer.send_positions(&consumer)?;
    producer.commit()?; // invoices and offsets, or neither

    coordinator.close()?;
    store.close()
}
