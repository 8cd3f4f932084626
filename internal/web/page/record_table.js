// A table of records. Each takes one line, and opens to its whole key, its headers and its formatted value.
import { $, el, onAction, plural, redraw, table } from "./dom.js";
import { formatJSON } from "./json.js";

/** @typedef {string | null | {base64: string}} Bytes */

/**
 * @typedef {object} StoredRecord
 * @property {number} partition
 * @property {number} offset
 * @property {string} time
 * @property {Bytes} key
 * @property {Bytes} value
 * @property {{key: string, value: Bytes}[]} [headers]
 * @property {keyof typeof TRANSACTION_LOOKS} [transaction]
 * @property {boolean} [held_back]
 */

// An aborted record is not red, because a correct program aborts transactions, too.
export const TRANSACTION_LOOKS = { committed: "good", aborted: "warn", open: "retry", unknown: "" };

const PREVIEW = 200; // characters of a key or value that a closed record has, more than fit its line

/** @type {Set<string>} the keys of the records that the user has opened */
const opened = new Set();

onAction("toggle-record", (/** @type {{record: string}} */ { record }) => {
  if (!opened.delete(record)) opened.add(record);
  redraw();
});

/** @param {string} text */
const preview = (text) => (text.length > PREVIEW ? `${text.slice(0, PREVIEW)}…` : text);

/**
 * @param {Bytes} bytes
 * @param {(text: string) => string} [adapt] shortens or formats the text
 */
function content(bytes, adapt = (text) => text) {
  if (bytes === null) return el("small", {}, "null");
  if (bytes === "") return el("small", {}, "empty");
  const isText = typeof bytes === "string";
  return [!isText && el("small", {}, "base64 "), el("span", { class: "bytes" }, adapt(isText ? bytes : bytes.base64))];
}

/**
 * valueOf shows the value and the headers of a record.
 * @param {StoredRecord} r
 * @param {string} key identifies the record on the page
 */
function valueOf(r, key) {
  const format = /** @type {HTMLInputElement} */ ($("format")).checked;
  const headers = r.headers ?? [];
  /** @param {...unknown} label */
  const toggle = (...label) => el("button", { type: "button", class: "record", "data-do": "toggle-record", "data-record": key, "aria-expanded": `${opened.has(key)}` }, label);
  if (!opened.has(key)) {
    return toggle(el("span", { class: "line" }, content(r.value, preview)), headers.length > 0 && el("small", {}, plural(headers.length, "header")));
  }
  return [
    toggle(el("small", {}, headers.length > 0 ? "Headers and value" : "Value")),
    headers.length > 0 && el("dl", { class: "headers" }, headers.map((h) => [el("dt", {}, content(h.key)), el("dd", {}, content(h.value))])),
    el("div", { class: "value" }, content(r.value, format ? formatJSON : undefined)),
  ];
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

/** @param {StoredRecord} r */
const transactionOf = (r) => [
  r.transaction ? el("span", { class: `tag ${TRANSACTION_LOOKS[r.transaction]}` }, r.transaction) : el("small", {}, "none"),
  r.held_back && [" ", el("span", { class: "tag warn", title: "A consumer with read_committed gets it after the earlier open transaction has ended." }, "held back")],
];

/**
 * @param {string} topic
 * @param {StoredRecord[]} records
 * @param {string} label
 * @param {boolean} [withPartition] whether the table has a column for it
 */
export function recordTable(topic, records, label, withPartition) {
  const withTransaction = records.some((r) => r.transaction || r.held_back);
  const columns = [withPartition && "Partition", "Offset", withTransaction && "Transaction", "Time", "Key", "Value"];
  return el("div", { class: "records" }, table(label, columns.filter(Boolean), records.map((r) => {
    const key = `record ${topic} ${r.partition} ${r.offset}`;
    const recordKey = opened.has(key) ? content(r.key) : el("span", { class: "line" }, content(r.key, preview));
    const cells = [`${r.partition}`, `${r.offset}`, transactionOf(r), time(r.time), el("div", { class: "key" }, recordKey), valueOf(r, key)];
    return { key, cells: cells.filter((_, i) => columns[i]) };
  })));
}
