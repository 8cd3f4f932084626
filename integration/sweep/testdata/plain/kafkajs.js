const { Kafka } = require('kafkajs');

const { acks, ...settings } = {
  // SETTINGS
};

async function main() {
  const producer = new Kafka({ brokers: process.env.KAFKA_BOOTSTRAP_SERVERS.split(','), ...settings }).producer(settings);
  await producer.connect();
  for (let n = 0; n < 3; n++) {
    await producer.send({ topic: 'orders', acks, messages: [{ key: `o-${n}`, value: `order ${n}` }] });
  }
  await producer.disconnect();
}

main();
