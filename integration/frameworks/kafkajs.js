// Writes an invoice for each order, and waits for its acknowledgement.
const { Kafka, logLevel } = require('kafkajs')

async function main() {
  const kafka = new Kafka({ brokers: process.env.KAFKA_BOOTSTRAP_SERVERS.split(','), logLevel: logLevel.ERROR })
  const producer = kafka.producer()
  const consumer = kafka.consumer({ groupId: 'billing' })
  await Promise.all([producer.connect(), consumer.connect()])
  await consumer.subscribe({ topic: 'orders', fromBeginning: process.argv.includes('--from-beginning') })
  await consumer.run({
    eachMessage: async ({ message }) => {
      await producer.send({ topic: 'invoices', messages: [{ value: message.value }] })
    },
  })
}

main()
