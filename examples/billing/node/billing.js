// Writes a ledger row for each order to the PostgreSQL of DATABASE_URL.
//
//   node billing.js [--wrong]
//
// kafkajs commits an offset when the handler has returned. The wrong version returns at once, and writes the rows once a second.
// If it dies in between, nobody reads these orders again.
const { Kafka, logLevel } = require('kafkajs')
const { Pool } = require('pg')

/** @typedef {{ id: string, cents: number }} Order */

const db = new Pool({ connectionString: process.env.DATABASE_URL })

/**
 * Orders that are read again after a restart have their rows already.
 * @param {Order[]} orders
 */
async function bill(orders) {
  const columns = [orders.map((o) => o.id), orders.map((o) => o.cents)]
  await db.query('insert into ledger select * from unnest($1::text[], $2::int[]) on conflict do nothing', columns)
}

/** @param {boolean} wrong */
async function main(wrong) {
  await db.query('create table if not exists ledger (order_id text primary key, cents int)')
  /** @type {Order[]} */
  const unbilled = []
  if (wrong) setInterval(() => bill(unbilled.splice(0)), 1000)

  const kafka = new Kafka({ brokers: String(process.env.KAFKA_BOOTSTRAP_SERVERS).split(','), logLevel: logLevel.ERROR })
  const consumer = kafka.consumer({ groupId: 'billing' })
  await consumer.connect()
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({
    eachMessage: async ({ message }) => {
      const order = JSON.parse(String(message.value))
      if (wrong) unbilled.push(order)
      else await bill([order])
    },
  })
}

main(process.argv.includes('--wrong'))
