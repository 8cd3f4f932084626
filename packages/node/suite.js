'use strict'
// What the integrations for Jest and Vitest have in common. The main process of the runner starts all brokers, and its workers report
// the start and the end of each test. The broker judges.
const { isDeepStrictEqual } = require('node:util')
const { Fencepost } = require('./index.js')

/** @typedef {import('./jest.js').DropAcksOptions} Options */

// How long the end of a test or of the suite waits for a client that still has to retry.
const wait = '5s'

// Only one broker can have such an address or directory.
const exclusiveFlag = /^--(listen|http|registry-listen|data)(=|$)/

/**
 * Reports whether the tests run under `fencepost sweep`, which has its own broker and judges the whole run.
 * @returns {boolean}
 */
const inSweep = () => Boolean(process.env.FENCEPOST_CELL && process.env.FENCEPOST_HTTP)

/**
 * Returns the variables that `fencepost -- PROGRAM` sets. Those without a value are left out.
 * @param {Fencepost} broker
 * @returns {Record<string, string>}
 */
function variablesOf(broker) {
  return {
    KAFKA_BOOTSTRAP_SERVERS: broker.bootstrapServers,
    FENCEPOST_HTTP: broker.http,
    ...(broker.caFile && { KAFKA_SSL_CA_LOCATION: broker.caFile }),
    ...(broker.registryUrl && { SCHEMA_REGISTRY_URL: broker.registryUrl }),
  }
}

/**
 * @param {unknown} error of a request
 * @returns {{ ok: boolean, text: string }}
 */
const withoutVerdict = (error) => ({ ok: false, text: `fencepost: no verdict: ${/** @type {Error} */ (error).message}` })

// A Suite owns the brokers of one Jest or Vitest process.
class Suite {
  /** @type {Options} */
  #options
  /** @type {Fencepost[]} The first one also serves the main process, and collects the results of the others. */
  #brokers = []
  #hasRun = false
  /** @type {Promise<void>} Resolves when the main process has a broker. */
  started

  /** @param {Options} options */
  constructor(options) {
    this.#options = options
    this.started = this.#grow(1)
  }

  /**
   * Returns this suite for another project of the same run, once it has started.
   * @param {Options} options of that project
   * @returns {Promise<Suite>}
   */
  async join(options) {
    await this.started
    if (!isDeepStrictEqual(options, this.#options)) throw new Error('fencepost: all projects of a run must pass the same options to dropAcks')
    return this
  }

  /**
   * Starts brokers until there are so many, and publishes their addresses to the workers that start later.
   * @param {number} count
   * @returns {Promise<void>}
   */
  async #grow(count) {
    const flags = ['--drop-acks', ...(this.#options.flags ?? [])]
    const missing = Array.from({ length: count - this.#brokers.length }, () => Fencepost.start({ flags }))
    this.#brokers.push(...(await Promise.all(missing)))
    const brokers = this.#brokers.map(variablesOf)
    Object.assign(process.env, brokers[0], { FENCEPOST_SUITE: JSON.stringify({ brokers, keepAcks: this.#options.keepAcks ?? [] }) })
  }

  /**
   * Begins a run. Watch mode has several.
   * @param {number} workers
   * @param {boolean} hasGlobalSetup whether the project may have used the first broker to prepare something that all tests need
   * @returns {Promise<void>}
   */
  async begin(workers, hasGlobalSetup) {
    const { flags = [], shared = hasGlobalSetup || flags.some((flag) => exclusiveFlag.test(flag)) } = this.#options
    if (shared) return
    if (this.#hasRun) await this.close()
    this.#hasRun = true
    await this.#grow(Math.max(1, workers))
  }

  /**
   * Ends a run, and returns its verdict. The brokers keep running, because the project's global teardown comes later.
   * @param {boolean} partial whether only some tests were selected, or a test has failed
   * @returns {Promise<{ ok: boolean, text: string }>}
   */
  async end(partial) {
    const path = `/suite/end?wait=${wait}&language=node&partial=${partial}`
    const [first, ...others] = this.#brokers
    try {
      const parts = await Promise.all(others.map((broker) => broker.request('POST', path)))
      for (const part of parts) await first.request('POST', '/suite/parts', JSON.stringify(part))
      return await first.request('POST', path)
    } catch (error) {
      return withoutVerdict(error)
    }
  }

  /** @returns {Promise<void>} */
  async close() {
    await Promise.all(this.#brokers.splice(0).map((broker) => broker.close()))
  }
}

// A Worker reports the tests of one worker of the runner to its broker.
class Worker {
  /** @type {Fencepost} */
  #broker
  /** @type {string[]} */
  #keepAcks
  /** @type {Map<object, string>} The names of the running tests. */
  #running = new Map()

  /**
   * Points the environment variables of this process at the worker's broker.
   * @param {string | undefined} id of the worker, from 1
   */
  constructor(id = '1') {
    const { brokers, keepAcks } = JSON.parse(String(process.env.FENCEPOST_SUITE))
    const variables = brokers[(Number(id) - 1) % brokers.length]
    Object.assign(process.env, variables)
    this.#broker = Object.assign(Object.create(Fencepost.prototype), { http: variables.FENCEPOST_HTTP })
    this.#keepAcks = keepAcks
  }

  /**
   * @param {object} test
   * @param {string} title with the file and the describe blocks
   * @returns {Promise<Error | undefined>} the error with which the test has to fail
   */
  async begin(test, title) {
    const taken = new Set(this.#running.values())
    let name = title
    for (let n = 2; taken.has(name); n++) name = `${title} (${n})` // the rows of test.concurrent.each may have one title
    this.#running.set(test, name)
    const alone = String(this.#keepAcks.some((part) => title.includes(part)))
    try {
      await this.#broker.request('POST', `/tests?${new URLSearchParams({ name, alone })}`)
    } catch (error) {
      this.#running.delete(test)
      return failure(withoutVerdict(error).text)
    }
  }

  /**
   * Does nothing for a test that has not begun.
   * @param {object} test
   * @param {boolean} failed whether the test has already failed, or was skipped
   * @returns {Promise<Error | undefined>} the error with which the test has to fail
   */
  async end(test, failed) {
    const name = this.#running.get(test)
    if (name === undefined) return
    const query = new URLSearchParams({ name, wait, language: 'node', failed: String(failed) })
    const verdict = await this.#broker.request('DELETE', `/tests?${query}`).catch(withoutVerdict)
    this.#running.delete(test)
    return verdict.ok ? undefined : failure(verdict.text)
  }
}

/**
 * Returns an error without a stack trace, which would only show this package.
 * @param {string} text
 * @returns {Error}
 */
const failure = (text) => Object.assign(new Error(text.trimEnd()), { stack: text.trimEnd() })

module.exports = { Suite, Worker, inSweep }
