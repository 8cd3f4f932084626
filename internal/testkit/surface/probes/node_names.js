// Prints the public names of the Node package in the directory of the first argument: what it exports, and what it declares
// for TypeScript.
'use strict'
const { readFileSync } = require('node:fs')
const { join } = require('node:path')

const dir = process.argv[2]

for (const [name, value] of Object.entries(require(dir))) {
  console.log(`exports ${name}`)
  if (!String(value).startsWith('class')) continue
  for (const member of Object.getOwnPropertyNames(value)) {
    if (typeof value[member] === 'function') console.log(`exports ${name}.${member}`)
  }
  for (const member of Object.getOwnPropertyNames(value.prototype)) console.log(`exports ${name}.prototype.${member}`)
}

// A declaration begins in the first column, and each member has its own line with an indent of two spaces.
let outer = ''
let hasMembers = false
const declarations = readFileSync(join(dir, 'index.d.ts'), 'utf8').replace(/\/\*[^]*?\*\/|\/\/.*/g, '')
for (const line of declarations.split('\n')) {
  const declaration = /^export (?:declare )?(\w+) (\w+)/.exec(line)
  if (declaration) {
    outer = declaration[2]
    hasMembers = declaration[1] !== 'function'
    console.log(`declares ${outer}`)
    for (const base of / extends ([\w, ]+) \{/.exec(line)?.[1].split(', ') ?? []) console.log(`declares ${outer} extends ${base}`)
  }
  const member = /^ {2}(static )?(?:readonly )?'?([\w-]+)'?(\??)([(:<].*)/.exec(line)
  if (!member || !hasMembers) continue
  const [, isStatic = '', name, optional, rest] = member
  const path = `declares ${isStatic}${outer}.${name}`
  console.log(path)
  if (optional) console.log(`${path} is optional`)
  for (const [, option] of rest.matchAll(/[{;] (\w+)\??:/g)) console.log(`${path} has the option ${option}`)
  for (const [value] of rest.matchAll(/'[^']*'/g)) console.log(`${path} takes ${value}`)
}
