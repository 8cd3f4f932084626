'use strict'
// The plugin for Vitest. It runs in the main process.
const { availableParallelism } = require('node:os')
const { join } = require('node:path')
const { Suite, inSweep } = require('./suite.js')

/** @type {WeakMap<object, InstanceType<typeof Suite>>} The suites by Vitest's config, which all projects of a run share. */
const suites = new WeakMap()

const setupFile = join(__dirname, 'vitest-worker.mjs').replaceAll('\\', '/')

// Any other environment is the project's own. It starts before the setup files, so it only knows the first broker.
const builtInEnvironments = ['node', 'jsdom', 'happy-dom', 'edge-runtime']

/**
 * Reports whether the user has selected only some tests.
 * @param {any} vitest
 * @param {any[]} files the specifications of the run
 * @returns {Promise<boolean>}
 */
async function isSelection(vitest, files) {
  const { shard, project, tagsFilter } = vitest.config
  const filters = [vitest.getGlobalTestNamePattern(), shard, project?.length, tagsFilter?.length, files.some((file) => file.testLines?.length)]
  return filters.some(Boolean) || files.length < (await vitest.globTestSpecifications()).length
}

/**
 * Returns a reporter that begins and ends each run.
 * @param {any} vitest
 * @param {InstanceType<typeof Suite>} suite
 * @returns {object}
 */
function reporter(vitest, suite) {
  /** @type {any[]} */
  let files = []
  return {
    /** @param {any[]} specifications */
    async onTestRunStart(specifications) {
      files = specifications
      const configs = [vitest.config, ...files.map((file) => file.project.config)]
      const workers = Math.max(...configs.map((config) => config.maxWorkers ?? availableParallelism()))
      const hasGlobalSetup = configs.some((config) => config.globalSetup.length > 0 || !builtInEnvironments.includes(config.environment))
      await suite.begin(Math.min(workers, files.length), hasGlobalSetup)
    },

    /**
     * @param {unknown} _modules
     * @param {unknown} _errors
     * @param {'passed' | 'failed' | 'interrupted'} state
     */
    async onTestRunEnd(_modules, _errors, state) {
      if (files.length === 0) return
      const { ok, text } = await suite.end(state !== 'passed' || (await isSelection(vitest, files)))
      vitest.logger.error(text.trimEnd()) // standard output may be a JSON report
      if (!ok) process.exitCode = 1
    },
  }
}

/**
 * @param {import('./jest.js').DropAcksOptions} options
 * @returns {object}
 */
function dropAcks(options = {}) {
  return {
    name: 'fencepost',

    // Without isolation, Vitest runs a setup file again for each test file only if the config lists it this early.
    config: () => (inSweep() ? {} : { test: { setupFiles: [setupFile] } }),

    /** @param {any} context */
    async configureVitest({ vitest, project }) {
      if (inSweep() || vitest.config.mergeReports) return
      // The project's own setup files may read the address, so they run after ours.
      project.config.setupFiles = [...new Set([setupFile, ...project.config.setupFiles])]
      project.config.sequence.setupFiles = 'list'
      project.vite.config.server.fs.allow.push(setupFile) // an environment such as jsdom loads only files of the workspace
      const suite = suites.get(vitest.config) ?? new Suite(options)
      if (!suites.has(vitest.config)) {
        suites.set(vitest.config, suite)
        vitest.config.reporters.push(reporter(vitest, suite)) // here, because --reporter replaces those of a config
        vitest.onClose(() => suite.close())
      }
      await suite.join(options)
    },
  }
}

module.exports = { dropAcks }
