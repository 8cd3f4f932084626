// Writes a ledger row and an invoice for each order. BUG is commits-first, bills-twice or empty.
const { execFileSync } = require('node:child_process')
const { Kafka, logLevel } = require('kafkajs')

const bug = process.env.BUG
const sql = (statement) => execFileSync('sqlite3', ['-cmd', '.timeout 5000', process.argv[2], statement])

function fail(error) {
  console.error(error)
  process.exit(1)
}

async function main() {
  sql(`create table if not exists ledger (order_id text ${bug === 'bills-twice' ? '' : 'unique'})`)
  const kafka = new Kafka({ brokers: process.env.KAFKA_BOOTSTRAP_SERVERS.split(','), logLevel: logLevel.NOTHING })
  const producer = kafka.producer({ transactionalId: 'billing', idempotent: true, maxInFlightRequests: 1 })
  const consumer = kafka.consumer({ groupId: 'billing' })
  await producer.connect()
  // kafkajs gets a new epoch at its first transaction. An instance that is paused before that would fence its successor.
  await (await producer.transaction()).abort()
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  consumer.on(consumer.events.CRASH, ({ payload }) => fail(payload.error))

  async function bill({ topic, partition, message }) {
    const next = { partition, offset: String(Number(message.offset) + 1) }
    if (bug === 'commits-first') await consumer.commitOffsets([{ topic, ...next }])
    const { id } = JSON.parse(message.value)
    sql(`insert or ignore into ledger values ('${id.replaceAll("'", "''")}')`)
    const transaction = await producer.transaction()
    await transaction.send({ topic: 'invoices', messages: [{ key: id, value: 'please pay' }] })
    if (bug !== 'commits-first') await transaction.sendOffsets({ consumerGroupId: 'billing', topics: [{ topic, partitions: [next] }] })
    await transaction.commit()
  }
  await consumer.run({ autoCommit: false, eachMessage: (order) => bill(order).catch(fail) })
}

main().catch(fail)
