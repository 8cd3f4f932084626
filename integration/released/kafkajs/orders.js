// Writes three orders with one send, each to its own partition. It exits with 1 if the send fails.
'use strict';

const { Kafka, logLevel } = require('kafkajs');

/** @returns {Promise<void>} */
async function main() {
  const brokers = (process.env.KAFKA_BOOTSTRAP_SERVERS ?? '').split(',');
  // The default connectionTimeout of 1 s is too short for a busy machine.
  const kafka = new Kafka({ brokers, logLevel: logLevel.ERROR, connectionTimeout: 30000 });
  const producer = kafka.producer({ idempotent: true });
  await producer.connect();
  const messages = ['o-01', 'o-02', 'o-03'].map((value, partition) => ({ value, partition }));
  const results = await producer.send({ topic: 'orders', messages });
  console.log(`the send succeeded, with results for ${results.length} of ${messages.length} partitions`);
  await producer.disconnect();
}

main();
