// Compaction on command.
const { test } = require('node:test')
const assert = require('node:assert')
const { withFencepost } = require('..')

const scenario = { topics: [{ name: 'prices', configs: { 'cleanup.policy': 'compact' } }], expect: 'nothing' }

test('compaction', withFencepost(scenario, async (kafka) => {
  await kafka.write('prices', { key: 'tea', value: '3' }, { key: 'tea', value: '5' })
  await kafka.compact('prices')
  assert.deepStrictEqual((await kafka.records('prices')).map((record) => String(record.value)), ['5'])
}))
