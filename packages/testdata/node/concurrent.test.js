// All tests pass in Jest.
const { expect, test } = require('@jest/globals')
const { setTimeout } = require('node:timers/promises')
const { withFencepost } = require('fencepost')

const scenario = { topics: ['orders'], expect: 'nothing' }

/**
 * Waits for a record that comes after the timeout of the neighbour.
 * @param {import('fencepost').Fencepost} kafka
 */
const slow = (kafka) => Promise.all([kafka.waitRecords('orders', 1), setTimeout(2500).then(() => kafka.write('orders', { value: 'late' }))])

test.concurrent('a slow test', withFencepost(scenario, slow), 60_000)

test.concurrent('a slow test that calls withFencepost', () => withFencepost(scenario, slow)(), 60_000)

test.concurrent('a neighbour with a short timeout', () => setTimeout(500), 2000)

test.each(['orders', 'refunds'])('a scenario for the row %s', (topic) => withFencepost({ ...scenario, topics: [topic] }, async (kafka) => {
  expect(await kafka.records(topic)).toEqual([])
})(), 60_000)
