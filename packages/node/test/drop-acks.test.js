// The usual cases of dropAcks. packages/test-services runs the others.
const assert = require('node:assert')
const { describe, test } = require('node:test')
const { mentions } = require('./mentions.js')
const { jest, run, vitest } = require('./project.js')

for (const runner of [jest, vitest]) {
  describe(runner.name, () => {
    test('a right suite, with options and a setup file', (t) => {
      const { status, output, passed } = run(t, runner, {
        config: { setupFiles: ['./setup.js'] },
        options: { flags: ['--topic=orders', '--ignore=client=test-input'], keepAcks: ['b.test.js > old > keeps'] },
        files: {
          'setup.js': 'process.env.BROKERS = process.env.KAFKA_BOOTSTRAP_SERVERS',
          'a.test.js': `
            test('right', () => send('o-1'))
            test('an exempt client', () => duplicate('o-2', { clientId: 'test-input' }))
            test('the address in a', () => expect(process.env.BROKERS).toBe(process.env.KAFKA_BOOTSTRAP_SERVERS))`,
          'b.test.js': `
            describe('old', () => { test('keeps its acks', () => duplicate('o-3', { retry: { retries: 0 } })) })
            test('the address in b', () => expect(process.env.BROKERS).toBe(process.env.KAFKA_BOOTSTRAP_SERVERS))
            test.concurrent.each([4, 5])('one title', (n) => send('o-' + n))
            test('its own broker', require('fencepost').withFencepost({ expect: 'nothing' }, (own) => {
              expect(own.bootstrapServers).not.toBe(process.env.KAFKA_BOOTSTRAP_SERVERS)
            }))`,
        },
      })
      assert.deepEqual([status, passed.length], [0, 8], output)
      assert.equal(output.match(/dropped.*acks.*redelivery/g)?.length, 1, output)
    })

    test('the guilty tests fail', (t) => {
      const { status, output, passed, failed, messageOf } = run(t, runner, {
        files: {
          'a.test.js': `
            test('guilty', () => duplicate('o-guilty'))
            test('right', () => send('o-right'))
            test.skip('skipped', () => {})
            test.todo('to do')`,
          'b.test.js': `
            describe('hooks', () => {
              afterEach(() => duplicate('o-hook'))
              test('guilty hook', () => {})
            })
            test('fails anyway', async () => { await duplicate('o-anyway'); throw new Error('its own error') })
            test('fake timers', () => { (typeof jest === 'undefined' ? vi : jest).useFakeTimers() })`,
        },
      })
      assert.deepEqual([status, failed, passed], [1, ['fails anyway', 'guilty', 'guilty hook'], ['fake timers', 'right']], output)
      mentions('duplicated', 'o-guilty')(messageOf('guilty'))
      mentions('duplicated', 'o-hook')(messageOf('guilty hook'))
      mentions('its own error', 'duplicated', 'o-anyway')(messageOf('fails anyway'))
    })

    test('a duplicate outside tests fails the run', (t) => {
      const file = (/** @type {string} */ key) => `beforeAll(() => duplicate('${key}')); test('right', () => send('o-right'))`
      const { status, output, passed } = run(t, runner, { files: { 'a.test.js': file('o-a'), 'b.test.js': file('o-b') } })
      assert.deepEqual([status, passed], [1, ['right', 'right']], output)
      mentions('duplicated', 'o-a', 'o-b')(output)
    })
  })
}
