'use strict'
// Records, and their form in the HTTP API.

/** @typedef {string | {base64: string} | null} Encoded */
/** @typedef {{key: Encoded, value: Encoded, headers?: {key: string, value: Encoded}[], partition: number, offset: number}} EncodedRecord */

/**
 * Returns a key or a value as the API takes it. Text is UTF-8, and all but bytes and null becomes JSON.
 * @param {unknown} data
 * @returns {Encoded}
 */
function encode(data) {
  if (data === undefined || data === null) return null
  if (typeof data === 'string') return data
  // In Jest, instanceof does not recognize a Buffer.
  if (ArrayBuffer.isView(data)) return { base64: Buffer.from(data.buffer, data.byteOffset, data.byteLength).toString('base64') }
  return JSON.stringify(data)
}

/** @param {Encoded} data */
function decode(data) {
  if (data === null) return null
  return typeof data === 'string' ? Buffer.from(data) : Buffer.from(data.base64, 'base64')
}

class StoredRecord {
  /** @param {EncodedRecord} record */
  constructor({ key, value, headers = [], partition, offset }) {
    this.key = decode(key)
    this.value = decode(value)
    this.headers = headers.map((header) => ({ key: header.key, value: decode(header.value) }))
    this.partition = partition
    this.offset = offset
  }

  /** @returns {unknown} */
  json() {
    return this.value && JSON.parse(this.value.toString())
  }
}

module.exports = { encode, StoredRecord }
