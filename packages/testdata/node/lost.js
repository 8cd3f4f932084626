// A producer that loses a record, for the tests of the runners.
const { Kafka, logLevel } = require('kafkajs')

exports.scenario = { topics: ['orders'], faults: ['disconnect before produce'] }

exports.lose = async (kafka) => {
  const producer = new Kafka({ brokers: kafka.brokers, logLevel: logLevel.NOTHING }).producer({ retry: { retries: 0 } })
  await producer.connect()
  await producer.send({ topic: 'orders', messages: [{ key: 'o-1', value: 'an order' }] }).catch(() => {})
  await producer.disconnect()
}
