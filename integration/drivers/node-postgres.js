// Raises a customer's balance for each order, with node-postgres. With --wrong it commits the row of the inbox first.
const { Kafka, logLevel } = require('kafkajs')
const { Pool } = require('pg')

const pool = new Pool({ connectionString: process.env.DATABASE_URL })

/** @param {{ id: string, customer: string, cents: number }} order */
async function bill(order) {
  const db = await pool.connect()
  try {
    await db.query('BEGIN')
    const mark = await db.query('INSERT INTO inbox (order_id) VALUES ($1) ON CONFLICT DO NOTHING', [order.id])
    if (process.argv.includes('--wrong')) await db.query('COMMIT; BEGIN')
    const text = 'UPDATE accounts SET balance = balance + $1 WHERE customer = $2'
    if (mark.rowCount) await db.query({ name: 'raise', text, values: [order.cents, order.customer] })
    await db.query('COMMIT')
    db.release()
  } catch (error) {
    db.release(true)
    throw error
  }
}

async function main() {
  const kafka = new Kafka({ brokers: String(process.env.KAFKA_BOOTSTRAP_SERVERS).split(','), logLevel: logLevel.ERROR })
  const consumer = kafka.consumer({ groupId: 'billing', maxWaitTimeInMs: 500 })
  await consumer.connect()
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({ eachMessage: ({ message }) => bill(JSON.parse(String(message.value))) })
}

main()
