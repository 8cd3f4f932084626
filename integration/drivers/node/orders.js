// The consumer that the services in JavaScript share.
const { Kafka, logLevel } = require('kafkajs')

/** @typedef {{ id: string, customer: string, cents: number }} Order */

/** @param {(order: Order) => Promise<void>} bill */
async function consume(bill) {
  const kafka = new Kafka({ brokers: String(process.env.KAFKA_BOOTSTRAP_SERVERS).split(','), logLevel: logLevel.ERROR })
  const consumer = kafka.consumer({ groupId: 'billing', maxWaitTimeInMs: 500 })
  // After an error that it does not retry, kafkajs only stops the consumer, and an open pool keeps the process alive.
  consumer.on(consumer.events.CRASH, ({ payload }) => {
    if (!payload.restart) process.exit(1)
  })
  await consumer.connect()
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({ eachMessage: ({ message }) => bill(JSON.parse(String(message.value))) })
}

module.exports = { consume }
