// Batches, and the events of each: one for every attempt to write it.

// WINDOW is how many batches a broker remembers of each producer.
export const WINDOW = 5;

// batches has the events of each batch, by its key. The oldest batch is the first.
export const batches = new Map();

// isNonidempotent reports whether the producer is not idempotent.
export const isNonidempotent = (e) => e.producer_id === -1;

// keyOf returns what the attempts to write one batch have in common.
export function keyOf(e) {
  if (e.kind !== "batch") return `request ${e.number}`;
  return JSON.stringify([e.topic, e.partition, ...(isNonidempotent(e) ? [e.client, e.crc, e.records] : [e.producer_id, e.epoch, e.first_sequence, e.last_sequence])]);
}

export const partitionOf = (e) => `${e.topic}-${e.partition}`;
// isRejectedByRule reports whether a fault rule returned an error in place of the broker.
export const isRejectedByRule = (e) => e.result.outcome === "not_received" && e.response.status === "returned";

export const isStored = (e) => e.result.base_offset >= 0;

// copiesOf returns the first event of each copy that is stored. A recognized retry has the offset of the first copy.
export function copiesOf(events) {
  const copies = new Map();
  for (const e of events.filter(isStored)) {
    const key = `${partitionOf(e)} ${e.result.base_offset}`;
    if (!copies.has(key)) copies.set(key, e);
  }
  return [...copies.values()];
}

// attemptsOf returns the events of the copies that a finding lists. If the page no longer has one, it returns what the
// copy says.
export function attemptsOf(topic, copies) {
  const found = [];
  for (const c of copies) {
    const has = (first, last, n) => n < 0 || first <= n && n <= last;
    const isCopy = (e) => e.topic === topic && e.partition === c.partition && e.connection === c.connection &&
      e.producer_id === c.producer_id && e.epoch === c.epoch && isStored(e) === (c.offset >= 0) && !found.includes(e) &&
      has(e.result.base_offset, e.result.base_offset + e.records - 1, c.offset) && has(e.first_sequence, e.last_sequence, c.sequence);
    let event;
    for (const events of batches.values()) event ||= events.find(isCopy);
    found.push(event || eventOf(topic, c, found));
  }
  return found;
}

function eventOf(topic, c, earlier) {
  const isSilent = ["connection_closed", "dropped", "not_requested"].includes(c.response);
  const outcome = c.offset >= 0 ? (earlier.some((e) => e.result.base_offset === c.offset) ? "duplicate" : "accepted") : isSilent ? "not_received" : "rejected";
  return {
    ...c, kind: "batch", topic, first_sequence: c.sequence, last_sequence: c.sequence, records: 1, isPartOfBatch: true, rules: c.rule ? [c.rule] : [],
    result: { outcome, base_offset: c.offset, reason: c.response },
    response: { status: isSilent ? c.response : "returned", code: isSilent || c.response === "success" ? 0 : -1, error: c.response },
  };
}

// remembered returns the batches that the broker remembers of a producer after an event, the newest last. The first is
// undefined if the page does not have the events before.
export function remembered(event, known) {
  const own = [...new Set([...known, event])].filter((e) => e.result.outcome === "accepted" && partitionOf(e) === partitionOf(event) &&
    e.producer_id === event.producer_id && e.epoch === event.epoch && (e.number <= event.number || e.result.base_offset <= event.result.base_offset))
    .sort((a, b) => a.result.base_offset - b.result.base_offset);
  const at = own.findIndex((e) => e.result.base_offset === event.result.base_offset);
  const end = event.result.outcome === "accepted" ? at + 1 : at < 0 ? own.length : Math.min(own.length, at + WINDOW);
  let start = Math.max(0, end - 1);
  while (start > 0 && end - start < WINDOW && own[start - 1].last_sequence + 1 === own[start].first_sequence) start--;
  const all = own.slice(start, end);
  const isComplete = all.length === WINDOW || (all[0] || event).first_sequence === 0;
  return isComplete ? all : [undefined, ...all];
}
