// Writes orders with kafkajs; see writerProgram in ../../writers_test.go for the arguments.
'use strict';

const { Kafka, logLevel } = require('kafkajs');

async function main([orders, , ...pairs]) {
  const settings = Object.fromEntries(pairs.map((pair) => {
    const [, name, value] = /^(\w+)=(.*)$/.exec(pair);
    return [name, JSON.parse(value)];
  }));
  const brokers = process.env.KAFKA_BOOTSTRAP_SERVERS.split(',');
  // kafkajs crashes if its first ApiVersions takes longer than connectionTimeout, which is 1 s by default.
  const producer = new Kafka({ brokers, logLevel: logLevel.NOTHING, connectionTimeout: 30000, ...settings }).producer(settings);
  await producer.connect();
  for (let n = 0; n < orders; n++) {
    await producer.send({ topic: 'orders', messages: [{ key: `o-${n}`, value: `order ${n}` }] }).then(
      () => console.log(`o-${n} acknowledged`),
      (error) => console.log(`o-${n} failed: ${error.message}`),
    );
  }
  await producer.disconnect();
}

main(process.argv.slice(2));
