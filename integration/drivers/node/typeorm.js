// Raises a customer's balance for each order, with TypeORM. It has the name of its database in its settings, and creates its inbox at each start if that is missing.
const { DataSource, EntitySchema } = require('typeorm')
const { consume } = require('./orders')

const url = new URL(String(process.env.DATABASE_URL))
const source = new DataSource({
  type: 'mysql',
  host: url.hostname,
  port: Number(url.port),
  username: url.username,
  password: decodeURIComponent(url.password),
  database: process.env.REAL_NAME,
  synchronize: true,
  entities: [new EntitySchema({ name: 'inbox', columns: { order_id: { type: 'varchar', primary: true } } })],
})

/** @param {import('./orders').Order} order */
function bill(order) {
  return source.transaction(async (db) => {
    const mark = await db.query('INSERT IGNORE INTO inbox (order_id) VALUES (?)', [order.id])
    if (mark.affectedRows) await db.query('UPDATE accounts SET balance = balance + ? WHERE customer = ?', [order.cents, order.customer])
  })
}

source.initialize().then(() => consume(bill))
