const { Producer } = require('@platformatic/kafka');

async function main() {
  const producer = new Producer({
    bootstrapBrokers: process.env.KAFKA_BOOTSTRAP_SERVERS.split(','),
    clientId: 'orders',
    // SETTINGS
  });
  for (let n = 0; n < 3; n++) {
    await producer.send({ messages: [{ topic: 'orders', key: Buffer.from(`o-${n}`), value: Buffer.from(`order ${n}`) }] });
  }
  await producer.close();
}

main();
