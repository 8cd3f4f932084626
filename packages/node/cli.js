#!/usr/bin/env node
'use strict'
// The command fencepost.
const { spawn } = require('node:child_process')
const { readFileSync } = require('node:fs')
const { constants } = require('node:os')
const { binary } = require('./index.js')

const child = spawn(binary(), process.argv.slice(2), { stdio: 'inherit' })
child.on('exit', (code, signal) => process.exit(code ?? 128 + constants.signals[signal]))

// A terminal sends Ctrl-C to the child, too.
for (const signal of ['SIGTERM', 'SIGHUP', 'SIGINT']) {
  process.on(signal, () => (signal === 'SIGINT' && process.stdin.isTTY) || child.kill(signal))
}

// npm runs the command in a shell that may not pass on signals. So it ends when npm or that shell has ended, unless a script of
// package.json has put it into the background.
if (/^\W?fencepost\b[^&]*$/.test(process.env.npm_lifecycle_script ?? '')) {
  const atStart = ancestors()
  const timer = setInterval(() => ancestors() !== atStart && child.kill() && clearInterval(timer), 200)
}

// ancestors returns the id of the parent, and if that is a shell also the id of its parent.
function ancestors() {
  try {
    return `${process.ppid} ${/^\d+ \((?:da|ba)?sh\) . (\d+)/.exec(readFileSync(`/proc/${process.ppid}/stat`, 'utf8'))?.[1]}`
  } catch {
    return `${process.ppid}` // only Linux has the file
  }
}
