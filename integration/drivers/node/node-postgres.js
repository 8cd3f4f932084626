// Raises a customer's balance for each order, with node-postgres. With --wrong it commits the row of the inbox first.
const { Pool } = require('pg')
const { consume } = require('./orders')

const pool = new Pool({ connectionString: process.env.DATABASE_URL })

/** @param {import('./orders').Order} order */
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

consume(bill)
