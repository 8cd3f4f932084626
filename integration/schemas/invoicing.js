// Reads orders and writes invoices in Avro, at least once. With --skip it drops an order that it cannot decode.
const { readFileSync } = require("node:fs");
const { SchemaRegistry, SchemaType } = require("@kafkajs/confluent-schema-registry");
const { Kafka, logLevel } = require("kafkajs");

const skip = process.argv.includes("--skip");
const kafka = new Kafka({ brokers: process.env.KAFKA_BOOTSTRAP_SERVERS.split(","), logLevel: logLevel.ERROR });
const registry = new SchemaRegistry({ host: process.env.SCHEMA_REGISTRY_URL, retry: skip ? { retries: 0 } : {} });
const schema = readFileSync(`${__dirname}/../../examples/avro/invoice.avsc`, "utf8");

async function main() {
  const producer = kafka.producer();
  const consumer = kafka.consumer({ groupId: "invoicing" });
  await producer.connect();
  await consumer.connect();
  await consumer.subscribe({ topic: "orders", fromBeginning: true });
  consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || process.exit(1));
  const invoiceSchema = await registry.register({ type: SchemaType.AVRO, schema }, { subject: "invoices-value" });
  await consumer.run({
    async eachMessage({ message }) {
      if (message.value === null) return;
      let order;
      try {
        order = await registry.decode(message.value);
      } catch (error) {
        if (!skip) throw error;
        console.error(`skipping a broken order: ${error}`);
        return;
      }
      const value = await registry.encode(invoiceSchema.id, { order_id: order.id, cents: order.cents });
      await producer.send({ topic: "invoices", messages: [{ value }] });
    },
  });
}

main();
