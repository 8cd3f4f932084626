// Raises a customer's balance for each order, with mysql2. With --wrong it commits the row of the inbox first.
// With --execute it uses prepared statements.
const { createPool } = require('mysql2/promise')
const { consume } = require('./orders')

const pool = createPool(String(process.env.DATABASE_URL))
const run = process.argv.includes('--execute') ? 'execute' : 'query'

/** @param {import('./orders').Order} order */
async function bill(order) {
  const db = await pool.getConnection()
  try {
    await db.beginTransaction()
    const [mark] = await db[run]('INSERT IGNORE INTO inbox (order_id) VALUES (?)', [order.id])
    if (process.argv.includes('--wrong')) {
      await db.commit()
      await db.beginTransaction()
    }
    if (mark.affectedRows) await db[run]('UPDATE accounts SET balance = balance + ? WHERE customer = ?', [order.cents, order.customer])
    await db.commit()
    db.release()
  } catch (error) {
    db.destroy()
    throw error
  }
}

consume(bill)
