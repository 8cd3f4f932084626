// The first test has the default timeout of 5 s, and has to fail with the report. The others pass. tsc checks the types.
import { withFencepost } from 'fencepost'
import { expect, test } from 'vitest'
import { lose, scenario } from './lost.js'

test('a send that fails', withFencepost(scenario, lose))

const unchecked = { expect: 'nothing' } as const
const withLedger = test.extend<{ ledger: string[] }>({ ledger: async ({}, use) => use(['o-1']) })

withLedger('a fixture', withFencepost(unchecked, async (kafka, { ledger }) => expect(ledger).toEqual(['o-1'])))

withLedger('no fixture', withFencepost(unchecked, async (kafka) => expect(kafka.brokers).toHaveLength(1)))

test('the context', withFencepost(unchecked, async (kafka, context) => {
  // @ts-expect-error: the name is a string
  const name: number = context.task.name
  expect(name).toBe('the context')
}))
