// A shop on Express, kafkajs and node-postgres, with the tables of ../../service/api.sql. Each order needs the token of a login.
//
//   PORT=8000 node shop.js api [--wrong]
//   node shop.js worker
//
// The wrong API commits, and then sends its event. The right one has an outbox.
const { createHmac, randomUUID } = require('node:crypto')
const { setTimeout: sleep } = require('node:timers/promises')
const express = require('express')
const { Kafka, Partitioners, logLevel } = require('kafkajs')
const { Pool } = require('pg')

const wrong = process.argv.includes('--wrong')
const kafka = new Kafka({ brokers: process.env.KAFKA_BOOTSTRAP_SERVERS.split(','), logLevel: logLevel.ERROR })
const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })
const db = new Pool({ connectionString: process.env.DATABASE_URL })
// Without listeners, a cut connection ends the process.
db.on('error', console.error)
db.on('connect', (client) => client.on('error', console.error))

const send = ({ topic, key, value }) => producer.send({ topic, messages: [{ key, value }] })

// save runs a statement that returns an order, and announces the order in a topic.
async function save(topic, sql, values) {
  const client = await db.connect()
  let order, event
  try {
    await client.query('begin')
    order = (await client.query(sql, values)).rows[0]
    if (!order) throw Object.assign(new Error('no such order'), { status: 404 })
    event = { topic, key: order.ref, value: JSON.stringify({ id: order.ref, cents: order.cents }) }
    if (!wrong) await client.query('insert into outbox (topic, key, value) values ($1, $2, $3)', [topic, event.key, event.value])
    await client.query('commit')
    client.release()
  } catch (error) {
    client.release(error) // closes the connection, which ends the transaction
    throw error
  }
  if (wrong) await send(event)
  return order
}

async function relay() {
  for (;;) {
    try {
      for (const event of (await db.query('select * from outbox order by id')).rows) {
        await send(event)
        await db.query('delete from outbox where id = $1', [event.id])
      }
    } catch (error) {
      console.error(error)
    }
    await sleep(100)
  }
}

// A token is signed, so it is valid after a restart.
const sign = (session) => `${session}.${createHmac('sha256', 'only for tests').update(session).digest('hex')}`

function needsLogin(request, response, next) {
  const token = (request.get('Authorization') ?? '').replace('Bearer ', '')
  if (token === sign(token.split('.')[0])) next()
  else response.sendStatus(401)
}

async function api() {
  await producer.connect()
  if (!wrong) relay()
  const app = express().use(express.json())
  app.post('/login', ({ body }, response) => {
    if (body.user === 'ada' && body.password === 's3cret-password') response.json({ token: sign(randomUUID()) })
    else response.sendStatus(401)
  })
  app.post('/orders', needsLogin, async ({ body }, response) => {
    response.status(201).json(await save('orders', 'insert into orders (ref, cents) values ($1, $2) returning *', [body.ref, body.cents]))
  })
  app.post('/orders/:id/pay', needsLogin, async ({ params }, response) => {
    response.json(await save('payments', 'update orders set paid = true where id = $1 returning *', [params.id]))
  })
  app.listen(Number(process.env.PORT), '127.0.0.1', (error) => {
    if (error) throw error
  })
}

// One statement writes both rows, and neither for an order that the inbox has.
const book = `with seen as (insert into inbox (order_id) values ($1) on conflict do nothing returning order_id)
  insert into ledger (order_id, cents) select order_id, $2 from seen`

// kafkajs fails to subscribe to a topic that does not exist.
async function createTopic(topic) {
  const admin = kafka.admin()
  await admin.connect()
  if (!(await admin.listTopics()).includes(topic)) await admin.createTopics({ topics: [{ topic }] })
  await admin.disconnect()
}

async function worker() {
  await createTopic('orders')
  const consumer = kafka.consumer({ groupId: 'billing' })
  consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || process.exit(1))
  await consumer.connect()
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({
    eachMessage: async ({ message }) => {
      const order = JSON.parse(message.value)
      await db.query(book, [order.id, order.cents])
    },
  })
}

if (process.argv[2] === 'worker') worker()
else api()
