/** What a broker has at the start of a test. The keys are those of a scenario file, see `fencepost docs commands#scenario-files`. */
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
  /** With `at-least-once`, duplicates do not fail. With `nothing`, withFencepost does not check at the end of the test. */
  expect?: 'exactly-once' | 'at-least-once' | 'nothing'
  /** Whether an excused doubt fails the check, too. Otherwise it is a warning. */
  strict?: boolean
  /** Topics that are not judged, such as `*-changelog`. */
  ignore?: string | string[]
  'unknown-producer'?: 'reject' | 'accept'
  /** The release of Apache Kafka whose request versions are served. Old clients need 3.9. */
  'kafka-version'?: '4.4' | '3.9'
  /** How `write` hashes keys: `murmur2` as Java and kafkajs do, or `crc32` as librdkafka does. */
  partitioner?: 'murmur2' | 'crc32'
  /** Broker configs such as `node.id=0`. */
  'broker-config'?: string | string[]
  /** Group configs such as `share.auto.offset.reset=earliest`; for one group after `GROUP:`. */
  'group-config'?: string | string[]
  /** Whether the broker has a schema registry, see `registryUrl`. */
  registry?: boolean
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

/** A record to write. Bytes stay as they are, a string is UTF-8, null is null, and everything else becomes JSON. */
export interface NewRecord {
  value: unknown
  key?: unknown
  headers?: Record<string, unknown>
  /** Without it the key decides. */
  partition?: number
}

export interface StoredRecord {
  key: Buffer | null
  value: Buffer | null
  headers: { key: string; value: Buffer | null }[]
  partition: number
  offset: number
  /** Returns the value, parsed as JSON. */
  json(): any
}

/** The values of a flag that takes NAME=VALUE. */
export type Pairs = string | string[] | Record<string, string | number | boolean | undefined>

/** The flags of `fencepost sweep`, see `fencepost docs program`. */
export interface SweepOptions extends Pick<Options, 'faults' | 'brokers' | 'seed' | 'identity' | 'strict' | 'ignore' | 'partitioner' | 'registry' | 'flags'> {
  /** For each topic the name of a file or a folder, or values as in NewRecord. */
  input?: Record<string, string | unknown[]>
  /** Feeds each entry of `input` only after the program has handled the one before. To check the order of outputs, use `ordered`. */
  inOrder?: boolean
  /** The JSON field of a value that is its key. */
  inputKey?: string
  /** The text between the key and the value in each line of the input files. */
  keySeparator?: string
  /** The tool that has written the input files. */
  inputFormat?: string
  /** For each topic the file with the schema of its values. */
  schema?: Pairs
  keySchema?: Pairs
  /** A .http file, whose requests are the input of an application. */
  requests?: string
  /** The environment in `http-client.env.json`, if that has several. */
  requestsEnv?: string
  /** Variables of the requests, such as `{ host: '127.0.0.1:{port:web}' }`. */
  requestsVar?: Pairs
  /** The headers, parameters and fields of requests that are idempotency keys, such as `params.request_id`. */
  requestsKey?: string | string[]
  /** For each process of an application its command line, in place of the command. */
  process?: Pairs
  /** Whether a request without an idempotency key is retried, too, after no response or a 5xx. */
  retry?: boolean
  /** A command line that prints one line for each effect outside Kafka. */
  effects?: string
  /** A command line that runs before each run. */
  setup?: string
  /** A command line that runs after each run. */
  teardown?: string
  /** The guarantee, or one for each output, such as `{ invoices: 'at-least-once' }`. */
  expect?: 'exactly-once' | 'at-least-once' | `${string}=${string}` | string[] | Record<string, 'exactly-once' | 'at-least-once'>
  /** Whether the order of each key is compared. */
  ordered?: boolean
  /** What fails the sweep, written as for `allow`, such as `blocked`. */
  forbid?: string | string[]
  /** Whether the sweep ends at the first cell that breaks. */
  failFast?: boolean
  /** Whether only the cells run that find the most bugs. */
  quick?: boolean
  /** The file with the JSON report of an earlier sweep. Only new bugs fail. */
  baseline?: string
  /** Files that get the report, such as `sweep.json`. */
  report?: string | string[]
  /** How often each cell runs. */
  repeat?: number
  /** How many kinds of records, or further kinds of requests, get cells. */
  maxKinds?: number
  /** Whether the sweep stops after the runs without faults, and returns the cells. */
  list?: boolean
  /** How long the service may be silent while it works, such as `30s`. */
  wait?: string
  /** For a program that ends: how long a `long-outage` lasts at most, and a crashed leader stays down, such as `6m`. */
  outage?: string
  /** How many instances of the service may run at a time. */
  instances?: number
  /** For each environment variable the URL of a server that gets faults, too. */
  dependency?: Pairs
  /** The HTTP calls that are effects, such as `POST /charges`. */
  calls?: string | string[]
  /** The header that makes two calls one. */
  callsKey?: string
  /** The names of the dependencies on Redis whose keys are outputs and no cache. With a placeholder in a URL of Redis or MySQL, it also makes the copy. */
  copy?: string | string[]
  /** Whether the program reaches only the servers of its run, and changes only its own files. That needs Linux. The default is true, unless FENCEPOST_CONFINE is false. */
  confine?: boolean
  /** What the program may also reach: HOST:PORT, or the path of a unix socket. */
  mayConnect?: string | string[]
  /** The real folders and files that the program may change, which all runs then share. */
  mayWrite?: string | string[]
  /** The topics, groups and transactional ids that the runs may change, although the real cluster of `--upstream` had them before. */
  mayChange?: string | string[]
  /** Whether each run may write to data that has no copy: roles, other databases, foreign tables and dblink. */
  allowForeignWrites?: boolean
  /** Whether to leave out the settings that make the JVM and Node start faster. */
  plainStarts?: boolean
  /** Lists each cell in the report. */
  verbose?: boolean
  /** For the variable of an HTTP dependency, the file with a response that rejects a call. */
  response?: Pairs
  /** Further environment variables of the program. */
  env?: Pairs
  /** A dotenv file with further variables. */
  envFile?: string
  /** Files in which the placeholders are replaced for each run. */
  template?: string | string[]
  /** The address of the broker, for a program that cannot be given another one. */
  listen?: string
  kafkaVersion?: Scenario['kafka-version']
  brokerConfig?: Pairs
  groupConfig?: Pairs
  /** Whether the program does not end by itself. */
  service?: boolean
  /** Topics such as `orders:3`. */
  topics?: string[]
  /** Patterns of the cells to run, such as `kill`. */
  only?: string | string[]
  /** What may go wrong: cells, an outcome or a note, or `CELLS=OUTCOME`. */
  allow?: string | string[]
  /** The topics that hold updates of an aggregate, as `TOPIC[=FIELD]`. */
  last?: string | string[]
  /** The statuses, topics and tables by which the program records that it has given up a record or a request. */
  givenUp?: string | string[]
  /** A command line that disrupts a dependency for a moment. */
  disturb?: string
  /** Whether the open transactions of a killed program are aborted. */
  abortTransactions?: boolean
  /** How long one run may take, such as `5m`. */
  timeout?: string
  /** The number of runs at a time. */
  parallel?: number
  /** The directory in which the commands run. */
  cwd?: string
  /** An AbortSignal ends the sweep. A string is the flag `--signal`: a command line that sends a signal to the service. */
  signal?: AbortSignal | string
}

/** Runs a program once for each kind of fault, and rejects with the report if one breaks it. Returns the report. Notes go to `console.warn`. */
export function sweep(command: string[], options?: SweepOptions): Promise<string>
/** The same for an application, whose processes replace the command. */
export function sweep(options: SweepOptions & { process: Pairs }): Promise<string>

/** TypeScript infers the arguments that a test runner passes, except for those of Vitest's `test`. */
// @ts-ignore: without Vitest the type is any
type VitestArguments = [context: import('vitest').TestContext & Record<string, any>] // with the fixtures of test.extend

/**
 * Returns a function for `test()` of any test runner. It runs the test with a broker that has only the topics and faults of the
 * scenario. Then the test fails unless every record was written exactly once and every fault rule fired.
 *
 * Tests that run at the same time have different brokers. If each row of `test.each` needs its own scenario, call the result
 * yourself: `(topic) => withFencepost({ topics: [topic] }, async (kafka) => { ... })()`.
 */
export function withFencepost<Context extends unknown[] = VitestArguments>(
  scenario: Options,
  test: (broker: Fencepost, ...context: Context) => unknown,
): (...context: Context) => Promise<void>

/** A running broker. It ends with this process, even if this process is killed. Under `fencepost sweep` it is that of the sweep. */
export class Fencepost {
  private constructor()
  static start(options?: Pick<Options, 'brokers' | 'seed' | 'registry' | 'flags'>): Promise<Fencepost>

  /** The address for Kafka clients. */
  readonly bootstrapServers: string
  /** The same as a list, as kafkajs takes it. */
  readonly brokers: string[]
  /** The URL of the web page and of the HTTP API. */
  readonly http: string
  /** The file of the CA certificate, if the broker has the flag `--tls=auto`. */
  readonly caFile?: string
  /** The URL of the schema registry, if the broker has one. */
  readonly registryUrl?: string
  /** Whether check has failed since the last reset. */
  readonly checkFailed: boolean

  /** Deletes all records and fault rules, and sets up new ones. */
  reset(scenario?: Scenario): Promise<void>
  /**
   * Rejects unless every record was written exactly once and every fault rule has fired. A client may take as long as `wait`,
   * 5s by default, to send a record again. All waits end before the timeout of a test in Jest or Vitest.
   */
  check(options?: { wait?: string }): Promise<void>
  addFault(rule: string): Promise<void>
  /** Waits until a fault rule, given by its name or text, has fired. */
  waitFired(rule: string, options?: { times?: number; wait?: string }): Promise<void>
  /** Lets the requests continue that wait because of a fault rule with the action `hold`, or ends its `lag`. */
  release(rule: string): Promise<void>

  /** Writes records. No fault rule applies to them, and the verdict does not count them. */
  write(topic: string, ...records: NewRecord[]): Promise<void>
  /** Returns the records of a topic by partition and offset, without those of aborted and open transactions. */
  records(topic: string): Promise<StoredRecord[]>
  /** Waits until a topic has at least so many records, and returns all of them. */
  waitRecords(topic: string, count: number, options?: { wait?: string }): Promise<StoredRecord[]>
  /** Waits until a consumer group has at least so many members, and they have all partitions of their topics. */
  waitAssigned(group: string, options?: { members?: number; wait?: string }): Promise<void>
  /** Waits until a consumer group has committed its offsets past the last record of a topic. */
  waitConsumed(group: string, topic: string, options?: { wait?: string }): Promise<void>
  /** Removes members from a consumer group, as if their sessions had ended. The default is all that are not static. */
  removeMembers(group: string, ...members: string[]): Promise<void>
  rebalance(group: string): Promise<void>
  /** Compacts a topic whose cleanup.policy includes compact. The last record of each key remains. */
  compact(topic: string): Promise<void>
  /** Crashes a broker. The first has the id 1. */
  crashBroker(id: number): Promise<void>
  startBroker(id: number): Promise<void>

  /** Sends a request to the HTTP API, see `fencepost docs http`. Returns the JSON of the response. */
  request(method: string, path: string, body?: string): Promise<any>
  /** Ends the broker. */
  close(): Promise<void>
}

/** Returns the path of the fencepost command. */
export function binary(): string

export {}
