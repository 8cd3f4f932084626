import type { DropAcksOptions } from './jest.js'

export type { DropAcksOptions }

/**
 * Returns a Vitest plugin that starts a broker, sets `KAFKA_BOOTSTRAP_SERVERS`, drops the first ack of each batch, and fails a test
 * that then stores a duplicate or loses a record. Add it to `plugins`.
 */
export function dropAcks(options?: DropAcksOptions): { name: string }
