// The rarer cases of dropAcks in Jest and Vitest. packages/node/test has the usual ones.
const assert = require('node:assert')
const { spawnSync } = require('node:child_process')
const { chmodSync } = require('node:fs')
const { describe, test } = require('node:test')
const { binary } = require('fencepost')
const { mentions } = require('../../node/test/mentions.js')
const { jest, run, vitest, write } = require('../../node/test/project.js')

const right = "test('right', () => send('o-right'))"
const guilty = "test('guilty', () => duplicate('o-guilty'))"

/**
 * Returns a test that waits for the other one through the broker, before and after it sends.
 * @param {string} name
 * @param {string} other
 * @param {string} call
 */
const overlapping = (name, other, call) => `
  test('test ${name}', async () => {
    const http = process.env.FENCEPOST_HTTP
    const meet = async (count) => {
      await fetch(http + '/records/${name}', { method: 'POST', body: '[{}]' })
      expect((await fetch(http + '/wait/records?topic=${other}&timeout=30s&count=' + count)).ok).toBe(true)
    }
    await meet(1)
    await ${call}
    await meet(2)
  }, 60_000)`

for (const runner of [jest, vitest]) {
  describe(runner.name, () => {
    test("the project's global setup and teardown use the broker of all tests", (t) => {
      const hasTopic = `test('the topic', async () => {
        const admin = kafka().admin()
        expect(await admin.listTopics().finally(() => admin.disconnect())).toContain('prepared')
      })`
      const { status, output, passed } = run(t, runner, {
        config: { globalSetup: './setup.mjs', ...(runner === jest && { globalTeardown: './teardown.mjs' }) },
        files: {
          'setup.mjs': `
            import { createRequire } from 'node:module'
            import teardown from './teardown.mjs'
            const orders = createRequire(import.meta.url)('./orders.js')
            export default async () => {
              const admin = orders.kafka().admin()
              await admin.createTopics({ topics: [{ topic: 'prepared' }] }).finally(() => admin.disconnect())
              return teardown
            }`,
          'teardown.mjs': "export default async () => console.error('teardown', (await fetch(process.env.FENCEPOST_HTTP + '/healthz')).status)",
          'a.test.js': `${hasTopic}\n${right}`,
          'b.test.js': `${hasTopic}\n${right}`,
        },
      })
      assert.deepEqual([status, passed.length], [0, 4], output)
      mentions('teardown 200')(output)
    })

    test('a duplicate on a shared broker lists the tests that overlapped', (t) => {
      const { status, output, passed } = run(t, runner, {
        options: { flags: ['--listen=127.0.0.1:0', '--topic=a', '--topic=b'] },
        files: { 'a.test.js': overlapping('a', 'b', "send('o-a')"), 'b.test.js': overlapping('b', 'a', "duplicate('o-b')") },
      })
      assert.deepEqual([status, passed], [1, ['test a', 'test b']], output)
      mentions('duplicated', 'o-b', 'a.test.js > test a', 'b.test.js > test b')(output)
    })

    test('a duplicate among concurrent tests lists them', (t) => {
      const tests = `${overlapping('a', 'b', "send('o-a')")}\n${overlapping('b', 'a', "duplicate('o-b')")}`.replaceAll('test(', 'test.concurrent(')
      const { status, output, passed } = run(t, runner, { options: { flags: ['--topic=a', '--topic=b'] }, files: { 'a.test.js': tests } })
      assert.deepEqual([status, passed], [1, ['test a', 'test b']], output)
      mentions('duplicated', 'o-b', 'a.test.js > test a', 'a.test.js > test b')(output)
    })

    test('retries', (t) => {
      const { status, output, passed, failed } = run(t, runner, {
        config: runner === vitest ? { retry: 1 } : {},
        files: {
          'a.test.js': `
            if (typeof jest !== 'undefined') jest.retryTimes(1)
            let attempts = 0
            test('flaky', async () => { await send('o-flaky'); expect(++attempts).toBe(2) })
            ${guilty}`,
        },
      })
      assert.deepEqual([status, passed, failed], [1, ['flaky'], ['guilty']], output)
    })

    test('the wait for a retry is not part of the timeouts', (t) => {
      const { status, output, failed, messageOf } = run(t, runner, {
        options: { flags: ['--topic=orders'] },
        config: { testTimeout: 2000, ...(runner === vitest && { hookTimeout: 2000 }) },
        files: {
          'a.test.js': `
            const producer = kafka().producer({ retry: { retries: 0 } })
            beforeAll(() => producer.connect())
            afterAll(() => producer.disconnect())
            test('ignores the error', () => producer.send({ topic: 'orders', messages: [{ key: 'o-lost', value: 'an order' }] }).catch(() => {}))`,
        },
      })
      assert.deepEqual([status, failed], [1, ['ignores the error']], output)
      mentions('o-lost')(messageOf('ignores the error'))
      assert.doesNotMatch(output, /timed out|exceeded timeout/i)
    })

    test('a suite that tested nothing fails, unless it is a selection', (t) => {
      const files = { 'a.test.js': "test('without acks', () => send('o-1', { idempotent: false, acks: 0 }))", 'b.test.js': "test('other', () => {})" }
      for (const [args, want] of [[[], 1], [['a.test.js'], 0], [['-t', 'without acks'], 0]]) {
        const { status, output } = run(t, runner, { files, args })
        assert.equal(status, want, output)
      }
    })

    test('a broker that has ended fails the run', (t) => {
      const dir = write(t, { broker: `#!/bin/sh\necho $$ >pid\nexec "${binary()}" "$@"` })
      chmodSync(`${dir}/broker`, 0o755)
      const kill = "process.kill(Number(require('node:fs').readFileSync('pid', 'utf8')), 'SIGKILL')"
      const { status, output, passed } = run(t, runner, { env: { FENCEPOST_BINARY: `${dir}/broker` }, files: { 'a.test.js': `${right}\nafterAll(() => { ${kill} })` } })
      assert.deepEqual([status, passed], [1, ['right']], output)
      mentions('fencepost: no verdict')(output)
    })

    test('an invalid flag', (t) => {
      const { status, output } = run(t, runner, { options: { flags: ['--topik=orders'] }, files: { 'a.test.js': right } })
      assert.equal(status, 1, output)
      mentions('topik')(output)
    })

    test('projects', (t) => {
      const project = (/** @type {string} */ name) => (runner === jest
        ? { displayName: name, transform: {}, testMatch: [`**/${name}.test.js`] }
        : { extends: true, test: { name, include: [`${name}.test.js`] } })
      const { status, output, passed, failed } = run(t, runner, { config: { projects: ['a', 'b'].map(project) }, files: { 'a.test.js': right, 'b.test.js': guilty } })
      assert.deepEqual([status, passed, failed], [1, ['right'], ['guilty']], output)
    })

    test('under a sweep', (t) => {
      const cwd = write(t, { ...runner.config({}, {}), 'a.test.js': right })
      const args = ['sweep', '--only=produce/after/disconnect/first', '--confine=false', '--', process.execPath, ...runner.command]
      const { status, stdout, stderr } = spawnSync(binary(), args, { cwd, encoding: 'utf8' })
      assert.equal(status, 0, stdout + stderr)
    })
  })
}

test("Jest with ts-jest and the project's own environment", (t) => {
  const { status, output, passed, failed } = run(t, jest, {
    config: { preset: 'ts-jest', testEnvironment: './environment.js', globalSetup: './setup.ts' },
    options: { shared: false },
    files: {
      'tsconfig.json': '{"compilerOptions": {"isolatedModules": true, "module": "node20", "rootDir": "."}}',
      'setup.ts': "export default async (): Promise<void> => { process.env.PREPARED = 'yes' }",
      'environment.js': `module.exports = class extends require('jest-environment-node').TestEnvironment {
        async setup() { await super.setup(); this.global.servers = process.env.KAFKA_BOOTSTRAP_SERVERS; this.global.events = [] }
        handleTestEvent(event) { this.global.events.push(event.name) }
      }`,
      ...Object.fromEntries(['a', 'b'].map((name) => [`${name}.test.ts`, `
        const { duplicate }: any = require('./orders.js')
        test('environment', () => {
          expect([servers, process.env.PREPARED]).toEqual([process.env.KAFKA_BOOTSTRAP_SERVERS, 'yes'])
          expect(events).toEqual(expect.arrayContaining(['add_test', 'test_started']))
        })
        ${guilty}`])),
    },
  })
  assert.deepEqual([status, passed, failed], [1, ['environment', 'environment'], ['guilty', 'guilty']], output)
})

for (const config of [{ pool: 'threads' }, { isolate: false, maxWorkers: 1 }, { pool: 'vmThreads' }, { environment: 'jsdom' }]) {
  test(`Vitest with ${JSON.stringify(config)}`, (t) => {
    const { status, output, passed, failed } = run(t, vitest, { config, files: { 'a.test.js': `${guilty}\n${right}`, 'b.test.js': `${guilty}\n${right}` } })
    assert.deepEqual([status, passed, failed], [1, ['right', 'right'], ['guilty', 'guilty']], output)
  })
}
