//! Appends an order, and writes exactly one invoice for each order that has none yet.

use oncelog::{Backend, Record, Topic};
use std::time::Duration;

fn main() -> oncelog::Result<()> {
    let backend = Backend::open_at("data", &[Topic::new("orders"), Topic::new("invoices")])?;
    backend.open_producer(&[])?.send_to("orders", &Record::new("tea"))?;

    let mut producer = backend.open_producer(&[("transactional.id", "billing")])?;
    let mut consumer = backend.subscribe(&["orders"], &[("group.id", "billing")])?;

    loop {
        producer.begin_with(&consumer)?;
        let orders = consumer.poll(Duration::ZERO)?; // up to 500
        for order in &orders {
            let invoice = format!("invoice for order {}", order.record.offset);
            producer.send_to("invoices", &Record::new(&invoice))?;
            println!("{invoice}");
        }
        producer.commit()?; // the invoices and the consumer's position, or neither
        if orders.is_empty() {
            return backend.close();
        }
    }
}
