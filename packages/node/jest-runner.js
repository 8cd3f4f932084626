'use strict'
// Jest's `runner`. It runs in the main process, and wraps the default one.
const { createRequire } = require('node:module')
const { join } = require('node:path')
const { startedSuite } = /** @type {any} */ (require('./jest.js'))

/**
 * Reports whether the user has selected only some tests.
 * @param {any} config Jest's global config
 * @returns {boolean}
 */
function isSelection(config) {
  const paths = config.testPathPatterns?.isSet() ?? config.testPathPattern // the second is that of Jest 29
  const projects = process.argv.some((argument) => /^--(select|ignore)-?projects/i.test(argument)) // no config has these flags
  return [paths, projects, config.testNamePattern, config.onlyChanged, config.onlyFailures, config.shard].some(Boolean)
}

/**
 * Returns the test with a `testRunner` that reports to the broker, and then calls the project's own.
 * @param {any} test a test file
 * @returns {object}
 */
function withEvents(test) {
  const { config } = test.context
  const changed = { ...config, testRunner: require.resolve('./jest-worker.js'), ownTestRunner: config.testRunner }
  return { ...test, context: { ...test.context, config: changed } }
}

/**
 * Returns the result of a test file with one failed test. Jest derives its exit code, its JSON and its reports from such results.
 * @param {any} empty a result without tests
 * @param {string} path
 * @param {string} text
 * @returns {object}
 */
function failedFile(empty, path, text) {
  const title = 'the verdict of the suite'
  const test = { ancestorTitles: [], title, fullName: title, status: 'failed', failureMessages: [text], failureDetails: [], numPassingAsserts: 0 }
  return { ...empty, testFilePath: path, numFailingTests: 1, failureMessage: text, testResults: [test] }
}

module.exports = class Runner {
  supportsEventEmitters = true
  /** @type {any} */
  #globalConfig
  /** @type {unknown} */
  #context
  /** @type {Map<string, (event: unknown[]) => unknown>} */
  #listeners = new Map()

  /**
   * @param {any} globalConfig
   * @param {unknown} context
   */
  constructor(globalConfig, context) {
    this.#globalConfig = globalConfig
    this.#context = context
  }

  /**
   * @param {string} event
   * @param {(event: unknown[]) => unknown} listener
   * @returns {() => void}
   */
  on(event, listener) {
    this.#listeners.set(event, listener)
    return () => this.#listeners.delete(event)
  }

  /**
   * @param {any[]} tests the test files
   * @param {any} watcher
   * @param {{ serial: boolean }} options
   * @returns {Promise<void>}
   */
  async runTests(tests, watcher, options) {
    const global = this.#globalConfig
    const [{ context }] = tests
    const fromJest = createRequire(context.config.testRunner) // this package does not depend on Jest
    const runner = new (fromJest('jest-runner').default)(global, this.#context)
    for (const [event, listener] of this.#listeners) runner.on(event, listener)
    let hasFailed = false
    runner.on('test-file-failure', () => (hasFailed = true))
    runner.on('test-file-success', (/** @type {any[]} */ [, result]) => (hasFailed ||= result.numFailingTests > 0 || Boolean(result.testExecError)))

    /** @type {InstanceType<typeof import('./suite.js').Suite>} */
    const suite = startedSuite()
    const hasGlobalSetup = Boolean(global.globalSetup) || tests.some((test) => test.context.config.globalSetup)
    await suite.begin(options.serial ? 1 : Math.min(global.maxWorkers, tests.length), hasGlobalSetup)
    await runner.runTests(tests.map(withEvents), watcher, options)
    if (global.collectTests) return

    const { ok, text } = await suite.end(hasFailed || watcher.isInterrupted() || isSelection(global))
    if (ok || hasFailed) {
      process.stderr.write(`${text.trimEnd()}\n`)
      return
    }
    const path = join(context.config.rootDir, 'fencepost')
    const result = failedFile(fromJest('@jest/test-result').createEmptyTestResult(), path, text)
    await this.#listeners.get('test-file-success')?.([{ context, path }, result])
  }
}
