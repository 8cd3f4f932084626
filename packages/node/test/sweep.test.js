// The options and the notes of a sweep.
const { execFileSync } = require('node:child_process')
const { mkdtempSync, readFileSync, rmSync } = require('node:fs')
const { tmpdir } = require('node:os')
const { join } = require('node:path')
const { test } = require('node:test')
const assert = require('node:assert')
const { binary, sweep } = require('..')
const { mentions } = require('./mentions.js')

const producer = [process.execPath, '-e', `(async () => {
  const producer = new (require('kafkajs').Kafka)({ brokers: [process.env.KAFKA] }).producer({ idempotent: true })
  await producer.connect()
  await producer.send({ topic: 'orders', messages: [{ key: 'o-1', value: 'an order' }] })
  if (process.env.BEATS && process.env.FENCEPOST_CELL !== 'none') await producer.send({ topic: 'orders', messages: [{ value: 'a heartbeat' }] })
  await producer.disconnect()
})()`]

const withNote = {
  env: { KAFKA: '{brokers}', UNSET: undefined },
  teardown: 'echo cannot drop; exit 1',
  only: 'produce/after/disconnect/first',
  expect: { orders: 'at-least-once' },
  topics: ['orders'],
  failFast: true,
}

test('a note is a warning', async (t) => {
  const warn = t.mock.method(console, 'warn', () => {})
  await sweep(producer, withNote)
  mentions('cannot drop', '--forbid teardown')(warn.mock.calls.map((call) => call.arguments[0]).join())
})

test('a forbidden note', () => assert.rejects(sweep(producer, { ...withNote, forbid: 'teardown' }), (error) => mentions('cannot drop', 'FAILED')(error) && /^.*forbid/.test(String(error))))

test('an undecided sweep', async () => {
  const options = { env: { KAFKA: '{brokers}', BEATS: '1' }, only: 'produce/after/disconnect/first', topics: ['orders'] }
  await assert.rejects(sweep(producer, options), /^.*UNDECIDED[^]*--allow wrong-count/)
  assert.match(await sweep(producer, { ...options, allow: 'wrong-count' }), /PASSED/)
})

test('a baseline', async (t) => {
  t.mock.method(console, 'warn', () => {})
  const folder = mkdtempSync(join(tmpdir(), 'baseline-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const known = join(folder, 'known.json')
  const report = join(folder, 'report.json')
  mentions(withNote.only)(await sweep(producer, { ...withNote, list: true, report }))
  const { listed, cells } = JSON.parse(readFileSync(report, 'utf8'))
  assert.deepEqual([listed.length, cells], [1, []])
  await sweep(producer, { ...withNote, report: known, repeat: 2 })
  assert.equal(JSON.parse(readFileSync(known, 'utf8')).cells[0].runs, 2)
  assert.match(await sweep(producer, { ...withNote, baseline: known, report }), /PASSED/)
  assert.deepEqual(JSON.parse(readFileSync(report, 'utf8')).baseline.findings ?? [], [])
})

test('signal is an AbortSignal or the flag', async () => {
  await assert.rejects(sweep(producer, { ...withNote, signal: AbortSignal.abort() }), { name: 'AbortError' })
  await assert.rejects(sweep(producer, { ...withNote, signal: 'kill' }), /invalid --signal/)
})

test('each option in the types is a flag', () => {
  const [declared] = /interface SweepOptions[^]*?\n}/.exec(readFileSync(`${__dirname}/../index.d.ts`, 'utf8'))
  const help = execFileSync(binary(), ['sweep', '--help'], { encoding: 'utf8' })
  const flags = [...declared.matchAll(/^ {2}(\w+)\?/gm)].map(([, name]) => name.replace(/[A-Z]/g, '-$&').toLowerCase())
  assert.deepEqual(flags.filter((flag) => !new RegExp(`^  (--[\\w-]+, )*--${flag}[,\\s]`, 'm').test(help)), ['topics', 'cwd'])
})
