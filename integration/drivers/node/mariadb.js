// Raises a customer's balance for each order, with MariaDB's connector. With --wrong it commits the row of the inbox first.
// Like Prisma's adapter it caches no prepared statement, so on MariaDB each execution has the id -1.
const { createPool, defaultOptions } = require('mariadb')
const { consume } = require('./orders')

const { host, port, user, password, database } = defaultOptions(String(process.env.DATABASE_URL).replace('mysql:', 'mariadb:'))
const pool = createPool({ host, port, user, password, database, prepareCacheLength: 0, allowPublicKeyRetrieval: true })

/** @param {import('./orders').Order} order */
async function bill(order) {
  const db = await pool.getConnection()
  try {
    await db.beginTransaction()
    const mark = await db.execute('INSERT IGNORE INTO inbox (order_id) VALUES (?)', [order.id])
    if (process.argv.includes('--wrong')) {
      await db.commit()
      await db.beginTransaction()
    }
    if (mark.affectedRows) await db.execute('UPDATE accounts SET balance = balance + ? WHERE customer = ?', [order.cents, order.customer])
    await db.commit()
  } finally {
    await db.release()
  }
}

consume(bill)
