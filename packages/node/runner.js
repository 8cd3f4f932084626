'use strict'
// What the test runners need to know about a test function, and what they know about the test that runs.

// How long before its timeout a test has to stop waiting, so that the runner shows its error. In milliseconds.
const margin = 700

/**
 * Returns the milliseconds since this process began. Fake timers do not change them.
 * @returns {number}
 */
const now = () => process.uptime() * 1000

const globals = /** @type {any} */ (globalThis)

/**
 * Returns the state of Jest's runner, or undefined under another one.
 * @returns {any}
 */
function jestState() {
  const key = Object.getOwnPropertySymbols(globals).find((symbol) => symbol.description === 'JEST_STATE_SYMBOL')
  return key && globals[key]
}

/**
 * @param {any} block of describe()
 * @returns {any[]}
 */
const testsOf = (block) => block.children.flatMap((/** @type {any} */ child) => (child.children ? testsOf(child) : child))

/**
 * Returns the timeout of the test that calls run, if that test is known. Among concurrent tests, the current one of a runner is any of them.
 * @param {Function} run
 * @param {any[]} context its arguments
 * @returns {number | undefined}
 */
function timeoutOf(run, context) {
  const jest = jestState()
  if (!jest) {
    const current = globals.__vitest_worker__?.current
    return (context.at(-1)?.task ?? (current?.concurrent ? undefined : current))?.timeout
  }
  const all = testsOf(jest.rootDescribeBlock)
  const candidates = all.some((test) => test.concurrent) ? all.filter((test) => test.fn === run) : [jest.currentlyRunningTest]
  return candidates.length === 1 ? candidates[0]?.timeout || jest.testTimeout : undefined
}

/**
 * Returns the time until which the test that begins now may wait, or Infinity. Jest and Vitest end a test after 5 s by default,
 * and then show only that.
 * @param {Function} run the test function
 * @param {any[]} context its arguments
 * @returns {number}
 */
function deadline(run, context) {
  const timeout = timeoutOf(run, context) ?? 0
  return timeout > 0 ? now() + timeout - Math.min(margin, timeout / 5) : Infinity
}

/**
 * Calls a function after the tests of this file, if the runner has a global afterAll. Jest forbids that once a test runs.
 * @param {() => unknown} hook
 * @returns {void}
 */
function afterFile(hook) {
  if (!jestState()?.hasStarted) globals.afterAll?.(hook)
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

module.exports = { afterFile, deadline, now, sourceWithoutBroker }
