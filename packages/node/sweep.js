'use strict'
// Runs the command fencepost sweep for a test.
const { spawn } = require('node:child_process')
const { once } = require('node:events')
const fs = require('node:fs')
const os = require('node:os')
const path = require('node:path')
const { text } = require('node:stream/consumers')
const { encode } = require('./records.js')

/** @type {Record<string, string>} Options that are keys of a scenario, and their flags. */
const flagNames = { topics: 'topic', faults: 'fault' }

/**
 * @param {Record<string, unknown>} options
 * @returns {string[]}
 */
function flagsOf(options) {
  return Object.entries(options).flatMap(([name, values]) => {
    const flag = flagNames[name] ?? name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)
    return listOf(values).map((value) => `--${flag}=${value}`)
  })
}

/**
 * Returns the values of a flag. An object has one NAME=VALUE for each property.
 * @param {unknown} option
 * @returns {unknown[]}
 */
function listOf(option) {
  if (!isObject(option)) return [option ?? []].flat()
  return Object.entries(/** @type {object} */ (option)).filter(([, value]) => value !== undefined).map(([name, value]) => `${name}=${value}`)
}

/**
 * @param {unknown} value
 * @returns {boolean}
 */
function isObject(value) {
  return Object.prototype.toString.call(value) === '[object Object]'
}

/**
 * Returns the name of a file with the values.
 * @param {string | unknown[]} values
 * @param {string} file
 * @returns {string}
 */
function inputFile(values, file) {
  if (typeof values === 'string') return values
  if (!Array.isArray(values)) throw new TypeError('invalid input of a topic: want an array of values, or the name of a file')
  // With all these fields a line is a whole record, whose value may have any bytes.
  fs.writeFileSync(file, values.map((value) => `${JSON.stringify({ partition: -1, offset: 0, time: null, value: encode(value) })}\n`).join(''))
  return file
}

/**
 * @param {string} binary
 * @param {string[]} command
 * @param {import('./index.js').SweepOptions} options
 * @returns {Promise<string>}
 */
async function runSweep(binary, command, { input = {}, cwd, signal, flags = [], ...options }) {
  if (!Array.isArray(command)) throw new TypeError("invalid command: want an array, such as ['node', 'billing.js']")
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'fencepost-input-'))
  const resultFile = path.join(folder, 'result.json')
  let keep = false
  try {
    const inputs = Object.entries(input).map(([topic, values], n) => `${topic}=${inputFile(values, path.join(folder, `${n}.jsonl`))}`)
    const [signalCommand, abort] = typeof signal === 'string' ? [signal, undefined] : [undefined, signal]
    const args = [...flagsOf({ input: inputs, signal: signalCommand, ...options }), `--report=${resultFile}`, ...flags]
    // Standard input stays open, so that the sweep ends with this process.
    const child = spawn(binary, ['sweep', '--exit-on-eof', ...args, '--', ...command], { cwd, signal: abort })
    const [[code], report, errors] = await Promise.all([once(child, 'close'), text(child.stdout), text(child.stderr)])
    if (code === 0) {
      const { notes } = JSON.parse(fs.readFileSync(resultFile, 'utf8'))
      for (const note of notes ?? []) console.warn(`fencepost: ${note.text} (--forbid ${note.name})`)
      return report
    }
    fs.rmSync(resultFile, { force: true })
    const hasResult = code === 1 || code === 3 // FAILED or UNDECIDED
    keep = hasResult && fs.readdirSync(folder).length > 0 // the report has commands that need the files
    throw new Error((hasResult && report) || errors.trim() || `fencepost sweep ended with exit code ${code}`)
  } finally {
    if (!keep) fs.rmSync(folder, { recursive: true })
  }
}

module.exports = { isObject, runSweep }
