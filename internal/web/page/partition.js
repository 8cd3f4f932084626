// One partition: its brokers, the records of its batches, and what it remembers of its producers.
import { copiesOf, partitionOf } from "./batch.js";
import { $, button, details, el, patch, redraw, request } from "./dom.js";
import { boxes } from "./batch_picture.js";
import { recordTable } from "./record_table.js";
import { recordsPath } from "./records.js";
import { chosen } from "./topics.js";

const MAX_PRODUCERS = 20; // shown
const MAX_OF_BATCH = 100; // records shown of a batch

let partitions = [];

const current = (c = chosen()) => partitions.find((p) => p.topic === c?.topic && p.partition === c.partition);

const loaded = new Map(); // the records of batches, by partition and offset; null while they are being loaded

// recordsOf shows the records of a batch, once for each time that it is stored.
export const recordsOf = (events) => copiesOf(events).map((e, i) => {
  const key = `${partitionOf(e)} ${e.result.base_offset}`;
  return details(`records ${key}`, {}, i === 0 ? "Records" : "The same records, stored again", () => {
    if (!loaded.has(key)) load(key, e);
    const records = loaded.get(key);
    const more = e.records - MAX_OF_BATCH;
    return records ? [recordTable(e.topic, records, `Records of batch ${key}`), more > 0 && el("p", { class: "hint" }, `and ${more} more`)] : el("p", { class: "hint" }, "Loading");
  });
});

async function load(key, e) {
  loaded.set(key, null);
  const query = { partition: e.partition, offset: e.result.base_offset, limit: Math.min(e.records, MAX_OF_BATCH) };
  loaded.set(key, await request("GET", `${recordsPath(e.topic)}?${new URLSearchParams(query)}`).catch(() => []));
  redraw();
}

export const forgetRecords = () => loaded.clear();

export function setPartitions(all) { partitions = all; }

// refreshPartition loads the producers of the chosen partition.
export async function refreshPartition() {
  const p = current();
  $("partition-details").hidden = !p;
  $("choose-partition").hidden = !!p;
  if (!p) return;
  const producers = await request("GET", `/producers/${encodeURIComponent(partitionOf(p))}`);
  if (partitionOf(p) !== partitionOf(current() ?? {})) return; // another one was chosen meanwhile
  patch($("replicas"), p.leader < 0 ? "No broker leads it, because all its replicas are down." : `Broker ${p.leader} leads it.`,
    p.replicas.length > 1 && [` Replicas: ${p.replicas.join(", ")}; in sync: ${p.isr.join(", ")}. `, button("Move the leader", "move-leader", { partition: partitionOf(p) })]);
  const shown = producers.slice(-MAX_PRODUCERS).reverse();
  patch($("producers"), shown.map((m) => el("li", { "data-key": `${m.producer_id}` },
    el("p", {}, el("b", {}, `Producer ${m.producer_id}`), ` epoch ${m.epoch}, next sequence ${m.next_sequence}`),
    boxes(m.batches, undefined, `The last batches of producer ${m.producer_id}`))),
  producers.length > shown.length && el("li", { class: "hint" }, `and ${producers.length - shown.length} more`),
  producers.length === 0 && el("li", { class: "hint" }, "None. The broker remembers only idempotent producers."));
}
