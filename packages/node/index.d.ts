/** What a broker has at the start of a test. The keys are those of a scenario file, see docs/scenario.md. */
export interface Scenario {
  /** The names of the topics, each with its number of partitions, such as `orders:3`. */
  topics?: (string | Topic)[]
  /** Fault rules, such as `disconnect after produce attempt=1 times=all`. */
  faults?: string[]
  /** The number of brokers, 1 by default. */
  brokers?: number
  /** The seed of all random choices. */
  seed?: number
  /** What makes two records equal: `key`, `value`, `header=NAME` or `field=order.id`; for one topic `orders:key`. */
  identity?: string | string[]
  /** With `at-least-once`, duplicates do not fail. */
  expect?: 'exactly-once' | 'at-least-once'
  /** Topics that are not judged, such as `*-changelog`. */
  ignore?: string | string[]
  'unknown-producer'?: 'reject' | 'accept'
}

export interface Options extends Scenario {
  /** Further flags of the command, such as `--tls=auto`. */
  flags?: string[]
}

export interface Topic {
  name: string
  partitions?: number
  configs?: Record<string, string | number | boolean>
  /** The expected number of records. */
  records?: number
}

/**
 * Returns a function for `test()` of any test runner. It runs the test with a broker that has only the topics and faults of the
 * scenario. Then the test fails unless every record was written exactly once and every fault rule fired.
 */
export function withFencepost<Context extends unknown[]>(
  scenario: Options,
  test: (broker: Fencepost, ...context: Context) => unknown,
): (...context: Context) => Promise<void>

/** A running broker. It ends with this process, even if this process is killed. */
export class Fencepost {
  private constructor()
  static start(options?: Pick<Options, 'brokers' | 'seed' | 'flags'>): Promise<Fencepost>

  /** The address for Kafka clients. */
  readonly bootstrapServers: string
  /** The URL of the web page and of the HTTP API. */
  readonly http: string
  /** The file of the CA certificate, if the broker has the flag `--tls=auto`. */
  readonly caFile?: string
  /** Whether check has failed since the last reset. */
  readonly checkFailed: boolean

  /** Deletes all records and fault rules, and sets up new ones. */
  reset(scenario?: Scenario): Promise<void>
  /**
   * Rejects unless every record was written exactly once and every fault rule has fired. A client may take as long as `wait`,
   * 5s by default, to send a record again.
   */
  check(options?: { wait?: string }): Promise<void>
  addFault(rule: string): Promise<void>
  /** Waits until a fault rule, given by its name or text, has fired. */
  waitFired(rule: string, options?: { times?: number; wait?: string }): Promise<void>
  /** Sends a request to the HTTP API, see docs/http.md. Returns the JSON of the response. */
  request(method: string, path: string, body?: string): Promise<any>
  /** Ends the broker. */
  close(): Promise<void>
}

/** Returns the path of the fencepost command. */
export function binary(): string
