'use strict'
// What the test runners need to know about a test function, and what they know about the test that runs.

// How long before its timeout a test has to stop waiting, so that the runner shows its error. In milliseconds.
const margin = 700

/**
 * Returns the milliseconds since this process began. Fake timers do not change them.
 * @returns {number}
 */
const now = () => process.uptime() * 1000

/**
 * Returns the time until which the test that begins now may wait, or Infinity. Jest and Vitest end a test after 5 s by default,
 * and then show only that.
 * @param {any[]} context the arguments of the test function
 * @returns {number}
 */
function deadline(context) {
  const globals = /** @type {any} */ (globalThis)
  const jestKey = Object.getOwnPropertySymbols(globals).find((key) => key.description === 'JEST_STATE_SYMBOL')
  const jest = jestKey && globals[jestKey]
  const timeout = jest
    ? jest.currentlyRunningTest?.timeout || jest.testTimeout
    : (context.at(-1)?.task ?? globals.__vitest_worker__?.current)?.timeout
  return timeout > 0 ? now() + timeout - Math.min(margin, timeout / 5) : Infinity
}

/**
 * Returns the source of a function that has the parameters of test without the first. Vitest reads it to see which fixtures of
 * `test.extend` a test uses.
 * @param {Function} test
 * @returns {string}
 */
function sourceWithoutBroker(test) {
  const source = test.toString().replace(/\/\*[^]*?\*\/|\/\/.*/g, '')
  const first = /^[^(=]*\(\s*(?:[\w$]+|\{[^}]*\})\s*,/.exec(source)
  return first ? `(${source.slice(first[0].length)}` : '() => {}'
}

module.exports = { deadline, now, sourceWithoutBroker }
