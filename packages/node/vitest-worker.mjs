// The first of Vitest's setup files. Its hook is the outermost one, so a test includes its beforeEach, afterEach and fixtures.
import { createRequire } from 'node:module'
// @ts-ignore: this package does not depend on Vitest
import { aroundEach } from 'vitest'

/** @type {typeof import('./suite.js')} */
const { Worker } = createRequire(import.meta.url)('./suite.js') // Vite cannot transform CommonJS

const worker = new Worker(process.env.VITEST_POOL_ID)

// The broker limits the wait for a retry.
const noTimeout = 0

aroundEach(async (/** @type {() => Promise<void>} */ runTest, /** @type {any} */ { task }) => {
  const notBegun = await worker.begin(task, [task.file.projectName, task.fullName].filter(Boolean).join(' > '))
  if (notBegun) throw notBegun
  await runTest()
  const error = await worker.end(task, task.result.state !== 'pass')
  if (!error) return
  if (task.result.state !== 'skip') throw error
  console.warn(error.message) // Vitest shows no error of a skipped test
}, noTimeout)
