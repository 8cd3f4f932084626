export interface DropAcksOptions {
  /** Further flags of the broker, such as `--topic=orders:3` or `--ignore=client=test-input`. */
  flags?: string[]
  /** A test keeps its acks and is not judged if its name contains one of these texts. A name is `FILE > DESCRIBE > TITLE`. */
  keepAcks?: string[]
  /**
   * Whether all workers use one broker. By default they do if the project has a `globalSetup`, or if a flag such as `--listen` fixes
   * an address. A duplicate from tests that ran at the same time on one broker fails the run instead of a single test.
   */
  shared?: boolean
}

/**
 * Returns a Jest config that starts a broker, sets `KAFKA_BOOTSTRAP_SERVERS`, drops the first ack of each batch, and fails a test
 * that then stores a duplicate or loses a record. Export the result from `jest.config.js`.
 */
export function dropAcks<Config extends object>(
  config?: Config | Promise<Config> | (() => Config | Promise<Config>),
  options?: DropAcksOptions,
): () => Promise<Config>
