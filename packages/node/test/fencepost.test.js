const { spawn, spawnSync } = require('node:child_process')
const { once } = require('node:events')
const { readFileSync } = require('node:fs')
const { test } = require('node:test')
const assert = require('node:assert')
const { Kafka, logLevel } = require('kafkajs')
const { Fencepost, withFencepost } = require('..')
const { mentions } = require('./mentions.js')

const lostAcks = { topics: ['orders:3'], faults: ['disconnect after produce attempt=1 times=all'] }

async function produce(kafka, { idempotent = true } = {}) {
  const client = new Kafka({ brokers: kafka.bootstrapServers.split(','), logLevel: logLevel.NOTHING, retry: { initialRetryTime: 50 } })
  const producer = client.producer({ idempotent })
  await producer.connect()
  await producer.send({ topic: 'orders', messages: [{ key: 'o-1', value: 'an order', partition: 0, timestamp: '1' }] })
  await producer.disconnect()
}

test('exactly once', withFencepost(lostAcks, produce))

test('a fresh state, and the arguments of the test runner', withFencepost({ topics: ['orders'] }, async (kafka, t) => {
  assert.deepEqual(await kafka.request('GET', '/faults'), [])
  assert.deepEqual(await kafka.request('GET', '/events?follow=false'), [])
  assert.equal(t.name, 'a fresh state, and the arguments of the test runner')
  await produce(kafka)
}))

test('duplicates', () => assert.rejects(
  withFencepost({ ...lostAcks, seed: 42 }, (kafka) => produce(kafka, { idempotent: false }))(),
  mentions('orders', '42', 'duplicated', 'o-1', 'FAILED'),
))

test('a rule that never fired', () => assert.rejects(
  withFencepost({ topics: ['orders'], faults: ['disconnect after fetch'] }, produce)(),
  mentions('disconnect after fetch', 'FAILED'),
))

test('a rule of the flags', async (t) => {
  const options = { flags: [`--fault=${lostAcks.faults[0]}`] }
  const warn = t.mock.method(console, 'warn', () => {})
  await withFencepost(options, async (kafka) => {
    const admin = new Kafka({ brokers: kafka.brokers }).admin()
    await admin.connect()
    await admin.listTopics()
    await admin.disconnect()
  })()
  assert.match(warn.mock.calls[0].arguments[0], /expect.*nothing/)
  await assert.rejects(withFencepost(options, (kafka) => produce(kafka, { idempotent: false }))(), /duplicated/)
})

test('flags without effect', () => {
  const program = "require('.').withFencepost({ expect: 'nothing', flags: ['--topic=audit:3', '--fault=drop after fetch'] }, () => {})()"
  const { stderr } = spawnSync(process.execPath, ['-e', program], { cwd: `${__dirname}/..`, encoding: 'utf8' })
  mentions('--topic audit', 'drop after fetch')(stderr)
})

test('an invalid rule', () => assert.rejects(
  withFencepost({ faults: ['disconect after produce'] }, () => assert.fail('the test must not run'))(),
  /unknown action "disconect".*did you mean "disconnect"\?/,
))

test('a failure that the test expects', withFencepost(lostAcks, async (kafka) => {
  await produce(kafka, { idempotent: false })
  await assert.rejects(kafka.check(), /duplicated/)
  const [finding] = (await kafka.request('GET', '/verdict?final=true')).topics[0].findings
  assert.deepEqual([finding.kind, finding.copies.map((copy) => copy.offset)], ['duplicated', [0, 1]])
}))

test('waiting for a rule', withFencepost({ topics: ['orders'] }, async (kafka) => {
  await kafka.addFault('disconnect after produce name=lost')
  await Promise.all([produce(kafka), kafka.waitFired('lost')])
}))

test('concurrent tests have different brokers', async () => {
  const addresses = new Set()
  let release
  const both = new Promise((resolve) => { release = resolve })
  const run = withFencepost({ topics: [{ name: 'orders', records: 0 }] }, async (kafka) => {
    addresses.add(kafka.bootstrapServers)
    if (addresses.size === 2) release()
    await both
  })
  await Promise.all([run(), run()])
})

test('a broker that ended is not used again', async () => {
  const scenario = { topics: [{ name: 'orders', records: 0 }], seed: 43 }
  let first
  await assert.rejects(withFencepost(scenario, async (kafka) => {
    first = kafka
    await kafka.close()
    assert.fail('the order is wrong')
  })(), /the order is wrong/)
  await withFencepost(scenario, (kafka) => assert.notEqual(kafka, first))()
})

test('several brokers', withFencepost({ ...lostAcks, brokers: 3 }, async (kafka) => {
  assert.equal(kafka.bootstrapServers.split(',').length, 3)
  await produce(kafka)
}))

test('flags', withFencepost({ topics: ['orders'], flags: ['--tls=auto', '--sasl=app:secret'] }, async (kafka) => {
  const client = new Kafka({
    brokers: [kafka.bootstrapServers],
    logLevel: logLevel.NOTHING,
    ssl: { ca: readFileSync(kafka.caFile) },
    sasl: { mechanism: 'plain', username: 'app', password: 'secret' },
  })
  const producer = client.producer()
  await producer.connect()
  await producer.send({ topic: 'orders', messages: [{ value: 'an order' }] })
  await producer.disconnect()
}))

test('a broker that does not start', () => assert.rejects(Fencepost.start({ brokers: 10 }), /brokers/))

test('no broker stays behind', async () => {
  const program = "require('.').Fencepost.start().then(() => { console.log('ready'); setInterval(() => {}, 1000) })"
  const child = spawn(process.execPath, ['-e', program], { cwd: `${__dirname}/..`, stdio: ['ignore', 'pipe', 'pipe'] })
  await once(child.stdout, 'data')
  child.stderr.resume()
  child.kill('SIGKILL')
  await once(child.stderr, 'end') // the broker has the same standard error
})
