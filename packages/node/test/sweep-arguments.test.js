// The arguments that a sweep passes to the command.
const { mkdtempSync, rmSync, writeFileSync } = require('node:fs')
const { tmpdir } = require('node:os')
const { join } = require('node:path')
const { after, test } = require('node:test')
const assert = require('node:assert')
const { sweep } = require('..')

// Stands in for the command. It prints its arguments, and writes a report with an outcome and a field that the package does not know.
const command = `#!${process.execPath}
const args = process.argv.slice(2)
const report = args.find((arg) => arg.startsWith('--report='))
const cells = [{ name: 'api:produce/before/kill at POST /orders', outcome: 'half done' }]
require('node:fs').writeFileSync(report.slice('--report='.length), JSON.stringify({ cells, later: {} }))
console.log(JSON.stringify(args.filter((arg) => arg !== report)))
`
const folder = mkdtempSync(join(tmpdir(), 'arguments-'))
after(() => rmSync(folder, { recursive: true }))
process.env.FENCEPOST_BINARY = join(folder, 'fencepost')
writeFileSync(process.env.FENCEPOST_BINARY, command, { mode: 0o700 })

test('an application needs no command', async () => {
  const report = await sweep({ requests: 'orders.http', process: { worker: './worker -v', api: 'PORT={port:web} ./api' }, retry: true })
  assert.deepEqual(JSON.parse(report), [
    'sweep', '--exit-on-eof', '--requests=orders.http', '--process=worker=./worker -v', '--process=api=PORT={port:web} ./api', '--retry=true', '--',
  ])
})

test('requests with a command', async () => {
  const report = await sweep(['./api'], { requests: 'orders.http' })
  assert.deepEqual(JSON.parse(report), ['sweep', '--exit-on-eof', '--requests=orders.http', '--', './api'])
})

test('a string is no command', () => assert.rejects(sweep('./api'), /invalid command: want an array/))
