//! Appends an order, and writes exactly one invoice for each order that has none yet.

use oncelog::{Backend, Batch, Record, Topic};
use std::time::Duration;

fn main() -> oncelog::Result<()> {
    let backend = Backend::open(&["data"], &[Topic::new("orders"), Topic::new("invoices")], &[])?;
    backend.store.find_log("orders", 0)?.append(Batch::new(&[Record::new("tea")])?)?;
    let invoices = backend.store.find_log("invoices", 0)?;

    // Open the producer first: that aborts any transaction left by an earlier run.
    let mut producer = backend.open_producer(&[("transactional.id", "billing")])?;
    let mut consumer = backend.open_consumer(&[("orders", 0)], &[("group.id", "billing")])?;

    producer.begin_with(&consumer)?;
    for order in consumer.poll(Duration::ZERO)? {
        let invoice = format!("invoice for order {}", order.record.offset);
        producer.send(&invoices, &Record::new(&invoice))?;
        println!("{invoice}");
    }
    producer.commit()?; // the invoices and the consumer's position, or neither
    backend.close()
}
