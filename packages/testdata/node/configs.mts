// tsc checks that dropAcks fits the configs of both runners.
import { dropAcks as forJest } from 'fencepost/jest'
import { dropAcks as forVitest } from 'fencepost/vitest'
import type { Config } from 'jest'
import { defineConfig } from 'vitest/config'

const own: Config = { preset: 'ts-jest' }

export const jest: () => Promise<Config> = forJest(own, { flags: ['--topic=orders:3'] })

export const jestFromFunction: () => Promise<Config> = forJest(async () => own)

export const vitest = defineConfig({ plugins: [forVitest({ keepAcks: ['legacy'], shared: false })] })

// @ts-expect-error: the flags are a list
forVitest({ flags: '--topic=orders:3' })
