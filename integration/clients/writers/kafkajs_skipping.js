// Copies topic in to topic out with kafkajs' default of auto.offset.reset, which is latest. It writes the input
// itself, and prints how many records of it the consumer never got.
const { Kafka, logLevel } = require('kafkajs')

const backlog = 100

async function main() {
  const kafka = new Kafka({ brokers: [process.env.KAFKA_BOOTSTRAP_SERVERS], logLevel: logLevel.NOTHING })
  const producer = kafka.producer()
  const consumer = kafka.consumer({ groupId: 'billing', maxBytesPerPartition: 100, maxWaitTimeInMs: 100 })
  const put = (topic, key) => producer.send({ topic, messages: [{ key, value: 'v' }] })
  const nextFetch = () => new Promise((resolve) => {
    const remove = consumer.on(consumer.events.FETCH, (event) => {
      remove()
      resolve(event.payload.numberOfBatches)
    })
  })
  let backlogWritten
  const backlogIsWritten = new Promise((resolve) => { backlogWritten = resolve })
  let written = 0
  let handled = 0
  let last = -1

  await producer.connect()
  await consumer.connect()
  await consumer.subscribe({ topic: 'in' })
  await consumer.run({
    eachMessage: async ({ message }) => {
      await backlogIsWritten
      await put('out', message.key)
      handled++
      last = Number(message.offset)
    },
  })
  await nextFetch() // now the consumer has its position
  while (written < backlog) await put('in', `k${written++}`)
  backlogWritten()
  while (last < backlog) { // the group commits only when it gets a record after the reset
    if (await nextFetch() === 0 && last < backlog) await put('in', `k${written++}`)
  }
  await consumer.disconnect()
  await producer.disconnect()
  console.log(last + 1 - handled)
}

main()
