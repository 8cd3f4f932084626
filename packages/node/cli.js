#!/usr/bin/env node
'use strict'
// The command fencepost.
const { spawn } = require('node:child_process')
const { constants } = require('node:os')
const { binary } = require('./index.js')

const child = spawn(binary(), process.argv.slice(2), { stdio: 'inherit' })
child.on('exit', (code, signal) => process.exit(code ?? 128 + constants.signals[signal]))

// A terminal sends Ctrl-C to the child, too.
for (const signal of ['SIGTERM', 'SIGHUP', 'SIGINT']) {
  process.on(signal, () => (signal === 'SIGINT' && process.stdin.isTTY) || child.kill(signal))
}
