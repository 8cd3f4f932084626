'use strict'
// Jest's `testRunner`. It runs in a worker but outside the sandbox of the tests, so their mocks, fake timers and timeouts do not apply.
const { relative } = require('node:path')
const { Worker } = require('./suite.js')

// Jest loads this module before it creates a test environment or runs a setup file, so both get the address of this worker's broker.
new Worker(process.env.JEST_WORKER_ID)

/**
 * Returns the titles of a test's describe blocks, and its own.
 * @param {any} test
 * @returns {string[]}
 */
const titlesOf = (test) => (test.parent ? [...titlesOf(test.parent), test.name] : [])

/**
 * Runs one test file.
 * @param {any} globalConfig
 * @param {any} config of the project
 * @param {any} environment
 * @param {unknown} runtime
 * @param {string} path
 * @param {...unknown} rest
 * @returns {Promise<unknown>}
 */
module.exports = async function runFile(globalConfig, config, environment, runtime, path, ...rest) {
  const worker = new Worker(process.env.JEST_WORKER_ID) // watch mode has new brokers for each run
  const file = [config.displayName?.name, relative(globalConfig.rootDir, path)].filter(Boolean)
  const handleOwn = environment.handleTestEvent?.bind(environment)

  /** @param {any} event */
  const report = async ({ name, test }) => {
    const error = name === 'test_started' ? await worker.begin(test, [...file, ...titlesOf(test)].join(' > ')) : await worker.end(test, test.errors.length > 0)
    if (error) test.errors.push(error)
  }

  // Jest does not await the events that define tests, so the environment must get those synchronously.
  environment.handleTestEvent = (/** @type {any} */ event, /** @type {unknown} */ state) => {
    if (event.name !== 'test_started' && event.name !== 'test_done') return handleOwn?.(event, state)
    return report(event).then(() => handleOwn?.(event, state))
  }

  const own = require(config.ownTestRunner)
  return (own.default ?? own)(globalConfig, config, environment, runtime, path, ...rest)
}
