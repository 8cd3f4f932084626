// The calls for the test of a service, and the command.
const { spawn, spawnSync } = require('node:child_process')
const { once } = require('node:events')
const { test } = require('node:test')
const assert = require('node:assert')
const { Kafka, logLevel } = require('kafkajs')
const { binary, sweep, withFencepost } = require('..')
const { mentions } = require('./mentions.js')

const unchecked = { topics: ['orders'], expect: 'nothing', brokers: 2 }
const client = (kafka) => new Kafka({ brokers: kafka.brokers, logLevel: logLevel.NOTHING })

async function produce(kafka) {
  const producer = client(kafka).producer()
  await producer.connect()
  await producer.send({ topic: 'orders', messages: [{ key: 'o-1', value: 'an order' }] })
  await producer.disconnect()
}

test('records', withFencepost(unchecked, async (kafka) => {
  const bytes = Buffer.from([0, 255])
  await kafka.write('orders', { key: 'o-1', value: { id: 'é' }, headers: { h: bytes } }, { value: bytes }, { value: null }, { value: { base64: 'AA==' } })
  const [first, ...others] = await kafka.waitRecords('orders', 4)
  assert.deepStrictEqual([String(first.key), first.json(), first.headers], ['o-1', { id: 'é' }, [{ key: 'h', value: bytes }]])
  assert.deepStrictEqual(others.map((record) => record.value), [bytes, null, Buffer.from('{"base64":"AA=="}')])
  await assert.rejects(kafka.waitRecords('orders', 5, { wait: '50ms' }), /gave up waiting/)
  await assert.rejects(kafka.write('orders', { id: 'o-1' }), /a record has no value/)
}))

test('a group', withFencepost(unchecked, async (kafka) => {
  await kafka.write('orders', { value: 'an order' })
  await assert.rejects(kafka.waitConsumed('a b/c', 'orders', { wait: '50ms' }), /gave up waiting/)
  const consumer = client(kafka).consumer({ groupId: 'a b/c', maxWaitTimeInMs: 500 })
  try {
    await consumer.subscribe({ topic: 'orders', fromBeginning: true })
    await consumer.run({ eachMessage: async () => {} })
    await kafka.waitAssigned('a b/c')
    await kafka.waitConsumed('a b/c', 'orders')
    await kafka.rebalance('a b/c')
    await assert.rejects(kafka.removeMembers('a b/c', 'nobody'), /nobody/)
    await kafka.removeMembers('a b/c')
  } finally {
    await consumer.disconnect()
  }
}))

test('brokers and holds', withFencepost(unchecked, async (kafka) => {
  await kafka.crashBroker(2)
  await assert.rejects(kafka.crashBroker(2))
  await kafka.startBroker(2)
  await kafka.addFault('hold before produce name=held')
  const produced = produce(kafka)
  await kafka.waitFired('held')
  assert.deepEqual(await kafka.records('orders'), [])
  await kafka.release('held')
  await produced
}))

test('check ignores expect nothing', withFencepost(unchecked, async (kafka) => {
  await assert.rejects(kafka.check({ wait: '1ms' }), /FAILED/)
  assert.deepEqual((await kafka.request('GET', '/verdict?final=true')).topics, [])
}))

test('a registry', async () => {
  await withFencepost({ expect: 'nothing' }, (kafka) => assert.equal(kafka.registryUrl, undefined))()
  await withFencepost({ expect: 'nothing', registry: true, 'broker-config': 'node.id=0', 'group-config': 'share.auto.offset.reset=earliest' }, async (kafka) => {
    assert.deepEqual(await (await fetch(`${kafka.registryUrl}/subjects`)).json(), [])
  })()
})

test('at least once', withFencepost({ topics: ['orders'], identity: 'key', expect: 'at-least-once' }, async (kafka) => {
  await produce(kafka)
  await produce(kafka)
}))

test('a doubt', async (t) => {
  const warn = t.mock.method(console, 'warn', () => {})
  const twice = (kafka) => produce(kafka).then(() => produce(kafka))
  /** @type {{ kind: string, records: number, text: string, decided_by: string }[]} */
  const doubts = []
  await withFencepost({ topics: ['orders'] }, async (kafka) => {
    await twice(kafka)
    doubts.push(...(await kafka.request('GET', '/verdict?final=true&language=node')).topics[0].doubts)
  })()
  const [doubt] = doubts
  assert.deepEqual([doubt.kind, doubt.records], ['equal_records', 1])
  mentions('orders', doubt.text, doubt.decided_by)(warn.mock.calls.map((call) => call.arguments[0]).join())
  await assert.rejects(withFencepost({ topics: ['orders'], strict: true }, twice)(), /strict/)
  await assert.rejects(withFencepost({ topics: ['orders'], faults: ['delay 1ms before metadata'] }, twice)(), mentions("expect: 'at-least-once'", 'UNDECIDED'))
})

test('a sweep that cannot run', () => assert.rejects(
  sweep(['sh', '-c', 'echo no such table; exit 3'], { input: { orders: [{ id: 'o-1' }] }, inputKey: 'id', topics: ['orders:2'] }),
  /no such table/,
))

test('a test under a sweep', () => {
  const program = `require('.').withFencepost({ topics: ['orders'] }, async (kafka) => {
    const producer = new (require('kafkajs').Kafka)({ brokers: kafka.brokers }).producer()
    await producer.connect()
    await producer.send({ topic: 'orders', messages: [{ key: 'o-1', value: 'an order', timestamp: '1' }] })
    await producer.disconnect()
  })()`
  const args = ['sweep', '--only=produce/after/disconnect/first', '--', process.execPath, '-e', program]
  const { status, stdout } = spawnSync(binary(), args, { cwd: `${__dirname}/..`, encoding: 'utf8' })
  mentions('duplicated', 'o-1')(stdout)
  assert.equal(status, 1)
})

test('the command passes on a signal', async () => {
  const command = spawn(process.execPath, [`${__dirname}/../cli.js`, '--ready', 'json'], { stdio: ['ignore', 'pipe', 'ignore'] })
  await once(command.stdout, 'data')
  command.kill('SIGTERM')
  await once(command.stdout.resume(), 'end') // the broker has the same standard output
})
