'use strict'
const { spawn } = require('node:child_process')
const { once } = require('node:events')
const { existsSync } = require('node:fs')
const { request: httpRequest } = require('node:http') // before a test replaces it, as nock does
const { createInterface } = require('node:readline')
const { text } = require('node:stream/consumers')
const { encode, StoredRecord } = require('./records.js')
const { afterFile, deadline, now, sourceWithoutBroker } = require('./runner.js')
const { isObject, runSweep } = require('./sweep.js')

// binary returns the path of the fencepost command. The environment variable FENCEPOST_BINARY overrides it.
function binary() {
  if (process.env.FENCEPOST_BINARY) return process.env.FENCEPOST_BINARY
  const file = `bin/fencepost${process.platform === 'win32' ? '.exe' : ''}`
  if (existsSync(`${__dirname}/${file}`)) return require.resolve(`./${file}`) // npm compiles it for a git URL
  const name = `@fencepost/${process.platform}-${process.arch}`
  try {
    return require.resolve(`${name}/${file}`)
  } catch {
    throw new Error(`fencepost needs the package ${name}, which is not installed`)
  }
}

// The time at which the test that has a broker must stop waiting, by broker.
const deadlines = new WeakMap()

// Brokers whose scenario has expect: 'nothing'.
const unchecked = new WeakSet()

const units = { ms: 1, s: 1000, m: 60_000 }

// limit returns a duration such as 5s, or a shorter one if the test would time out first.
function limit(broker, wait) {
  const [, number, unit] = /^([\d.]+)(ms|s|m)$/.exec(wait) ?? []
  const left = Math.max(1, Math.floor((deadlines.get(broker) ?? Infinity) - now()))
  return left < number * units[unit] ? `${left}ms` : wait
}

// hint returns a line for an error after a wait that limit has shortened.
function hint(broker, wait, limited) {
  const shortened = limited !== wait && now() >= deadlines.get(broker) - 50
  return shortened ? `the timeout of the test left ${limited} to wait, instead of ${wait}` : ''
}

// The key of a method that is only for this module.
const resetAt = Symbol('resetAt')

class Fencepost {
  #process // undefined under a sweep
  #ended

  // start starts a broker. It ends with this process, even if this process is killed.
  static async start({ brokers, seed, registry, flags = [] } = {}) {
    const { env } = process
    if (env.FENCEPOST_CELL && env.FENCEPOST_HTTP) {
      const ofSweep = { bootstrapServers: env.KAFKA_BOOTSTRAP_SERVERS, http: env.FENCEPOST_HTTP, caFile: env.KAFKA_SSL_CA_LOCATION }
      return Object.assign(new Fencepost(), ofSweep, { registryUrl: env.SCHEMA_REGISTRY_URL, checkFailed: false })
    }
    const args = ['--ready', 'json', '--exit-on-eof', '--log-level', 'warn', ...flags]
    if (brokers !== undefined) args.push(`--brokers=${brokers}`)
    if (seed !== undefined) args.push(`--seed=${seed}`)
    if (registry) args.push('--registry')
    const child = spawn(binary(), args, { stdio: ['pipe', 'pipe', 'inherit'] })
    const line = await new Promise((resolve, reject) => {
      child.once('error', reject)
      createInterface(child.stdout)
        .once('line', resolve)
        .once('close', () => reject(new Error('fencepost ended before it was ready')))
    })
    const ready = JSON.parse(line)
    if (ready.error) throw new Error(ready.error)

    const broker = new Fencepost()
    broker.bootstrapServers = ready.bootstrap_servers
    broker.http = ready.http
    broker.caFile = ready.ca_file
    broker.registryUrl = ready.registry
    broker.checkFailed = false
    broker.#process = child
    broker.#ended = once(child, 'close')
    for (const handle of [child, child.stdin, child.stdout]) handle.unref() // this process need not wait for the broker
    await broker.request('GET', '/healthz') // the first request loads Node's HTTP client, which no test should wait for
    return broker
  }

  get brokers() {
    return this.bootstrapServers.split(',')
  }

  async reset(scenario = {}) {
    await this[resetAt]('/scenario', scenario)
  }

  async [resetAt](path, scenario) {
    await this.request('POST', this.#process ? path : '/scenario?when=in-sweep', JSON.stringify(scenario))
    this.checkFailed = false
    unchecked[scenario.expect === 'nothing' ? 'add' : 'delete'](this)
  }

  async check({ wait = '5s' } = {}) {
    if (!this.#process) return // the sweep judges the run
    const limited = limit(this, wait)
    const verdict = await this.request('GET', `/verdict?wait=${limited}&final=true&test=true&language=node`)
    if (!verdict.ok) {
      this.checkFailed = true
      throw new Error(verdict.text + hint(this, wait, limited))
    }
    for (const warning of verdict.warnings ?? []) console.warn(`fencepost: ${warning}`)
    for (const { topic, doubts } of verdict.topics) {
      for (const doubt of doubts) console.warn(`fencepost: ${topic}: ${doubt.text}; decided by ${doubt.decided_by}`)
    }
  }

  async write(topic, ...records) {
    const encoded = records.map((record) => {
      if (record?.value === undefined) throw new TypeError("a record has no value: want { key: 'o-1', value: 'an order' }")
      const headers = Object.entries(record.headers ?? {}).map(([key, value]) => ({ key, value: encode(value) }))
      return { ...record, key: encode(record.key), value: encode(record.value), headers }
    })
    await this.request('POST', `/records/${encodeURIComponent(topic)}`, JSON.stringify(encoded))
  }

  async records(topic) {
    const all = await this.request('GET', `/records/${encodeURIComponent(topic)}?committed=true`)
    return all.map((record) => new StoredRecord(record))
  }

  async waitRecords(topic, count, { wait = '30s' } = {}) {
    await this.#wait(`/wait/records?${new URLSearchParams({ topic, count })}&timeout=`, wait)
    return this.records(topic)
  }

  async waitAssigned(group, { members = 1, wait = '30s' } = {}) {
    await this.#wait(`/wait/assigned?${new URLSearchParams({ group, members })}&timeout=`, wait)
  }

  async waitConsumed(group, topic, { wait = '30s' } = {}) {
    await this.#wait(`/wait/consumed?${new URLSearchParams({ group, topic })}&timeout=`, wait)
  }

  // #wait sends a request whose path ends with the parameter for the duration.
  async #wait(path, wait) {
    const limited = limit(this, wait)
    await this.request('GET', path + limited).catch((error) => {
      const why = hint(this, wait, limited)
      throw why ? new Error(`${error.message}\n${why}`) : error
    })
  }

  async removeMembers(group, ...members) {
    await this.request('DELETE', `/groups/${encodeURIComponent(group)}/members?${new URLSearchParams(members.map((id) => ['member', id]))}`)
  }

  async rebalance(group) {
    await this.request('POST', `/rebalance?${new URLSearchParams({ group })}`)
  }

  async compact(topic) {
    await this.request('POST', `/topics/${encodeURIComponent(topic)}/compact`)
  }

  async crashBroker(id) {
    await this.request('POST', `/brokers/${id}/crash`)
  }

  async startBroker(id) {
    await this.request('POST', `/brokers/${id}/start`)
  }

  async release(rule) {
    await this.request('POST', `/faults/${encodeURIComponent(rule)}/release`)
  }

  async addFault(rule) {
    await this.request('POST', '/faults', rule)
  }

  async waitFired(rule, { times = 1, wait = '30s' } = {}) {
    await this.#wait(`/faults/${encodeURIComponent(rule)}?fired=${times}&wait=`, wait)
  }

  async request(method, path, body) {
    const request = httpRequest(this.http + path, { method, agent: false }) // the first fetch of a process takes longer
    request.end(body)
    const [response] = await once(request, 'response').catch((cause) => {
      throw new Error(`the broker does not respond: ${cause.message}`, { cause })
    })
    const json = await text(response)
    const result = json ? JSON.parse(json) : undefined
    if (response.statusCode >= 400) throw new Error(result.text)
    return result
  }

  async close() {
    if (!this.#process) return
    this.#process.ref()
    this.#process.stdin.end()
    await this.#ended
  }
}

// Brokers that no test uses at the moment, each with its key. Tests that run at the same time have different brokers.
const idle = []

async function closeIdle() {
  await Promise.all(idle.splice(0).map(({ broker }) => broker.close()))
}

// Jest loads this module again for each test file, in a process that goes on.
afterFile(closeIdle)

// withFencepost returns a function for test() that runs the test with a broker, and then checks the verdict.
function withFencepost({ flags, ...scenario }, test) {
  afterFile(closeIdle) // a setup file may have loaded this module before there were hooks

  const run = async (...context) => {
    const until = deadline(run, context)
    const { brokers, seed, registry } = scenario
    const allFlags = [...(flags ?? []), ...[scenario['broker-config'] ?? []].flat().map((setting) => `--broker-config=${setting}`)]
    const key = JSON.stringify([brokers, seed, registry, allFlags]) // these cannot change
    const found = idle.findIndex((entry) => entry.key === key)
    const broker = found < 0 ? await Fencepost.start({ brokers, seed, registry, flags: allFlags }) : idle.splice(found, 1)[0].broker
    deadlines.set(broker, until)
    try {
      await broker[resetAt]('/scenario?scope=test', scenario)
      await test(broker, ...context)
      if (!broker.checkFailed && !unchecked.has(broker)) await broker.check()
    } finally {
      const running = await broker.request('GET', '/healthz').catch(() => false) // the test may have ended it
      if (running) idle.push({ key, broker })
    }
  }
  return Object.assign(run, { toString: () => sourceWithoutBroker(test) })
}

async function sweep(command, options = {}) {
  return isObject(command) ? runSweep(binary(), [], command) : runSweep(binary(), command, options)
}

module.exports = { Fencepost, withFencepost, sweep, binary }
