// The offsets and the open transactions of the chosen topic, which show why a consumer waits.
import { $, el, number, patch, request, table } from "./dom.js";
import { ALL, chosen, topicPath } from "./topics.js";

/** @typedef {{transactional_id?: string, producer_id: number, first_offset: number, age_ms?: number}} OpenTransaction */

/**
 * @typedef {object} Partition
 * @property {number} partition
 * @property {number} log_start_offset
 * @property {number} last_stable_offset
 * @property {number} high_watermark
 * @property {OpenTransaction[]} open_transactions
 */

const MAX_WAITING = 50; // partitions shown

let requests = 0; // so far

/** @param {number} ms */
function age(ms) {
  const seconds = Math.floor(ms / 1000);
  return seconds < 120 ? `${seconds} s` : `${number(Math.floor(seconds / 60))} min`;
}

/** @param {OpenTransaction} t */
const transaction = (t) => el("div", {},
  el("b", {}, t.transactional_id ?? `producer ${t.producer_id}`), ` from offset ${t.first_offset}`, t.age_ms !== undefined && `, open for ${age(t.age_ms)}`);

/** @param {Partition} p */
const offsets = (p) => el("p", { class: "hint" },
  `Log start offset ${p.log_start_offset}, last stable offset ${p.last_stable_offset}, high watermark ${p.high_watermark}.`);

/** @param {Partition[]} partitions with open transactions */
const waiting = (partitions) => [
  el("p", { class: "near" }, "A consumer with read_committed waits at the last stable offset, until the transaction that begins there ends."),
  table("Open transactions", ["Partition", "Last stable offset", "High watermark", "Open transactions"], partitions.slice(0, MAX_WAITING).map((p) => ({
    key: p.partition, cells: [`${p.partition}`, `${p.last_stable_offset}`, `${p.high_watermark}`, p.open_transactions.map(transaction)],
  }))),
  partitions.length > MAX_WAITING && el("p", { class: "hint" }, `and ${number(partitions.length - MAX_WAITING)} more partitions`),
];

export async function refreshOffsets() {
  const [c, n] = [chosen(), ++requests];
  if (!c) return;
  /** @type {Partition[]} */
  const all = await request("GET", `${topicPath(c.topic)}/partitions`).catch(() => []); // the list of records shows the error
  if (n !== requests) return; // another topic or partition was chosen meanwhile
  const shown = all.filter((p) => c.partition === ALL || p.partition === c.partition);
  const blocked = shown.filter((p) => p.last_stable_offset < p.high_watermark);
  patch($("offsets"), blocked.length > 0 ? waiting(blocked) : c.partition !== ALL && shown.map(offsets));
}
