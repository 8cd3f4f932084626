// Runs Jest and Vitest on small projects that use dropAcks. NODE_PATH is a node_modules with fencepost, kafkajs and both runners.
const { spawnSync } = require('node:child_process')
const { mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } = require('node:fs')
const { tmpdir } = require('node:os')
const { join } = require('node:path')

// The module reads the address when a test file imports it.
const orders = `
const { Kafka, logLevel } = require('kafkajs')
const brokers = process.env.KAFKA_BOOTSTRAP_SERVERS.split(',')
exports.kafka = (clientId) => new Kafka({ brokers, clientId, logLevel: logLevel.NOTHING, retry: { initialRetryTime: 10 } })
exports.send = async (key, { idempotent = true, clientId, acks, retry } = {}) => {
  const producer = exports.kafka(clientId).producer({ idempotent, retry })
  await producer.connect()
  await producer.send({ topic: 'orders', acks, messages: [{ key, value: 'an order', timestamp: '1' }] }).finally(() => producer.disconnect())
}
exports.duplicate = (key, options) => exports.send(key, { idempotent: false, ...options })
`

/**
 * @typedef {object} Runner
 * @property {string} name
 * @property {string[]} command
 * @property {string[]} json the flags for a report in result.json
 * @property {(config: object, options: object) => Record<string, string>} config returns the config file
 */

/** @type {Runner} */
const jest = {
  name: 'Jest',
  command: ['node_modules/jest/bin/jest.js', '--no-cache', '--forceExit'], // without a cache of times, Jest always uses workers
  json: ['--json', '--outputFile=result.json'],
  config: (config, options) => ({
    'jest.config.js': `module.exports = require('fencepost/jest').dropAcks(${JSON.stringify({ transform: {}, ...config })}, ${JSON.stringify(options)})`,
  }),
}

/** @type {Runner} */
const vitest = {
  name: 'Vitest',
  command: ['node_modules/vitest/vitest.mjs', 'run'],
  json: ['--reporter=default', '--reporter=json', '--outputFile=result.json'],
  config: (config, options) => ({
    'vitest.config.mjs': `import { dropAcks } from 'fencepost/vitest'
      export default { plugins: [dropAcks(${JSON.stringify(options)})], test: ${JSON.stringify({ globals: true, ...config })} }`,
  }),
}

/**
 * Writes a project, and returns its directory. Each test file can use the functions of orders.js.
 * @param {import('node:test').TestContext} t
 * @param {Record<string, string>} files
 * @returns {string}
 */
function write(t, files) {
  const dir = realpathSync(mkdtempSync(join(tmpdir(), 'drop-acks-')))
  t.after(() => rmSync(dir, { recursive: true }))
  symlinkSync(String(process.env.NODE_PATH), join(dir, 'node_modules'))
  for (const [name, text] of Object.entries({ 'package.json': '{}', 'orders.js': orders, ...files })) {
    writeFileSync(join(dir, name), name.endsWith('.test.js') ? `const { duplicate, kafka, send } = require('./orders.js')\n${text}` : text)
  }
  return dir
}

/**
 * Runs a project with two workers. Returns the exit code, the output, and the titles of the tests that passed and failed.
 * @param {import('node:test').TestContext} t
 * @param {Runner} runner
 * @param {{ files: Record<string, string>, config?: object, options?: object, args?: string[], env?: object }} project
 */
function run(t, runner, { files, config = {}, options = {}, args = [], env = {} }) {
  const cwd = write(t, { ...runner.config({ maxWorkers: 2, ...config }, options), 'result.json': '{"testResults": []}', ...files })
  const { status, stdout, stderr } = spawnSync(process.execPath, [...runner.command, ...runner.json, ...args], {
    cwd,
    encoding: 'utf8',
    env: { ...process.env, NO_COLOR: '1', KAFKAJS_NO_PARTITIONER_WARNING: '1', ...env },
    timeout: 120_000,
  })
  /** @type {{ title: string, status: string, failureMessages: string[] }[]} */
  const tests = JSON.parse(readFileSync(join(cwd, 'result.json'), 'utf8')).testResults.flatMap((/** @type {any} */ file) => file.assertionResults)
  const titles = (/** @type {string} */ wanted) => tests.filter((test) => test.status === wanted).map((test) => test.title).sort()
  const messageOf = (/** @type {string} */ title) => tests.find((test) => test.title === title)?.failureMessages.join('\n')
  return { status, output: stdout + stderr, passed: titles('passed'), failed: titles('failed'), messageOf }
}

module.exports = { jest, run, vitest, write }
