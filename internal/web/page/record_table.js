// A table of records, with their times and formatted JSON.
import { $, details, el, number, table } from "./dom.js";
import { formatJSON } from "./json.js";

/** @typedef {string | null | {base64: string}} Bytes */
/** @typedef {{partition: number, offset: number, time: string, key: Bytes, value: Bytes, headers?: {key: string, value: Bytes}[]}} StoredRecord */

const MAX_TEXT = 2000; // characters that are shown of a key or value until it is opened
const PREVIEW = 200; // characters that are shown of a longer one

/**
 * @param {Bytes} bytes
 * @param {string} key identifies it on the page
 * @param {boolean} [format] whether JSON is indented
 */
function content(bytes, key, format) {
  if (bytes === null) return el("small", {}, "null");
  if (bytes === "") return el("small", {}, "empty");
  const isText = typeof bytes === "string";
  const text = isText ? bytes : bytes.base64;
  const all = () => el("span", { class: "bytes" }, format ? formatJSON(text) : text);
  return [!isText && el("small", {}, "base64 "),
    text.length <= MAX_TEXT ? all() : details(key, {}, [`${text.slice(0, PREVIEW)}… `, el("small", {}, `${number(text.length)} characters`)], all)];
}

/**
 * time shows a timestamp in the time zone of the browser.
 * @param {string} text
 */
function time(text) {
  const date = new Date(text);
  if (date.getTime() === -1) return el("small", {}, "none"); // Kafka's value for a record without a timestamp
  const local = new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString();
  return el("time", { title: date.toISOString() }, local.replace("T", " ").slice(0, -1));
}

/**
 * @param {string} topic
 * @param {StoredRecord[]} records
 * @param {string} label
 * @param {boolean} [withPartition] whether the table has a column for it
 */
export function recordTable(topic, records, label, withPartition) {
  const format = /** @type {HTMLInputElement} */ ($("format")).checked;
  const withHeaders = records.some((r) => r.headers);
  const columns = [withPartition && "Partition", "Offset", "Time", "Key", "Value", withHeaders && "Headers"];
  return el("div", { class: "records" }, table(label, columns.filter(Boolean), records.map((r) => {
    const key = `record ${topic} ${r.partition} ${r.offset}`;
    const headers = (r.headers || []).map((h, i) => el("div", {}, `${h.key}: `, content(h.value, `${key} header ${i}`)));
    const cells = [`${r.partition}`, `${r.offset}`, time(r.time), content(r.key, `${key} key`), content(r.value, `${key} value`, format), headers];
    return { key, cells: cells.filter((_, i) => columns[i]) };
  })));
}
