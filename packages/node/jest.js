'use strict'
// The entry point for a Jest config. It starts the broker while Jest loads the config, because no hook runs before a project's
// globalSetup. It only sets the key `runner`, so presets, setup files, environments and reporters stay as they are.
const { Suite, inSweep } = require('./suite.js')

/** @type {InstanceType<typeof Suite> | undefined} */
let suite

/**
 * @param {any} config of a project
 * @returns {object}
 */
function withRunner(config) {
  if (typeof config === 'string') throw new Error(`fencepost: call dropAcks in the config of the project ${config}, not in the config that lists it`)
  if (config.runner) throw new Error(`fencepost: dropAcks replaces Jest's runner, so remove runner: ${JSON.stringify(config.runner)} from the config`)
  const projects = config.projects && { projects: config.projects.map(withRunner) }
  return { ...config, ...projects, runner: require.resolve('./jest-runner.js') }
}

/**
 * @param {any} config an object, a promise or a function, as Jest accepts them
 * @param {import('./jest.js').DropAcksOptions} options
 * @returns {() => Promise<object>}
 */
function dropAcks(config = {}, options = {}) {
  return async () => {
    const own = await (typeof config === 'function' ? config() : config)
    if (inSweep()) return own
    const changed = withRunner(own)
    suite ??= new Suite(options)
    await suite.join(options)
    return changed
  }
}

/**
 * Returns the suite that dropAcks has started, for jest-runner.js.
 * @returns {InstanceType<typeof Suite> | undefined}
 */
const startedSuite = () => suite

module.exports = { dropAcks, startedSuite }
