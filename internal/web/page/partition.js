// One partition: its brokers, the records of its batches, and what it remembers of its producers.
import { partitionOf } from "./batch.js";
import { $, button, details, el, patch, redraw, request } from "./dom.js";
import { boxes } from "./batch_picture.js";
import { recordTable } from "./record_table.js";
import { chosen, topicPath } from "./topics.js";
import { refreshOffsets } from "./transactions.js";

const MAX_PRODUCERS = 20; // shown
const MAX_OF_BATCH = 100; // records shown of a batch

let partitions = [];

const current = (c = chosen()) => partitions.find((p) => p.topic === c?.topic && p.partition === c.partition);

const loaded = new Map(); // the page with the records of each batch, by its key; null while it is being loaded

// recordsOf shows the records of a batch, once for each time that it is stored.
export const recordsOf = (copies) => copies.map((e, i) => {
  const name = `${partitionOf(e)} ${e.offset}`;
  const key = `${name} ${e.event}`; // a topic that is created again has the same offsets
  return details(`records ${key}`, {}, i === 0 ? "Records" : "The same records, stored again", () => {
    if (!loaded.has(key)) {
      loaded.set(key, null);
      load(key, e);
    }
    const page = loaded.get(key);
    if (!page) return hint("Loading");
    if (page.error) return hint(page.error);
    if (page.topic_deleted) return hint("They were deleted with their topic.");
    if (page.records.length === 0) return hint("They are no longer in the log.");
    const more = e.records - MAX_OF_BATCH;
    return [recordTable(e.topic, page.records, `Records of batch ${name}`), more > 0 && hint(`and ${more} more`)];
  });
});

const hint = (text) => el("p", { class: "hint" }, text);

async function load(key, e) {
  const query = new URLSearchParams({ partition: e.partition, offset: e.offset, before: e.offset + e.records, limit: MAX_OF_BATCH, event: e.event });
  const page = await request("GET", `${topicPath(e.topic)}/records?${query}`).catch((error) => error);
  if (!loaded.has(key)) return; // the broker was reset meanwhile
  loaded.set(key, { ...page, copy: e });
  redraw();
}

// refreshBatchRecords loads the records again whose state can still change.
function refreshBatchRecords() {
  const mayChange = (r) => r.transaction === "open" || r.held_back;
  return Promise.all([...loaded].filter(([, page]) => page?.records?.some(mayChange)).map(([key, page]) => load(key, page.copy)));
}

export const forgetRecords = () => loaded.clear();

export function setPartitions(all) { partitions = all; }

export const refreshPartition = () => Promise.all([refreshProducers(), refreshOffsets(), refreshBatchRecords()]);

// refreshProducers loads the producers of the chosen partition.
async function refreshProducers() {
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
