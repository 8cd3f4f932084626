const test = require('node:test') // not in Jest
const { sweep } = require('fencepost')

const orders = Array.from({ length: 12 }, (_, n) => ({ id: `o-${10 + n}` }))

test('every order is billed once', () => sweep(['node', 'billing.js', '{dir}/db'], {
  input: { orders },
  effects: 'sqlite3 {dir}/db "select order_id from ledger"',
}))
