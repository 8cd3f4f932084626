// The sentences of a picture: what the producer and the broker do when a batch is sent, and why.
import { copiesOf, isNonidempotent, isRejectedByRule, keyOf } from "./batch.js";
import { plural, range } from "./dom.js";

const choose = (e, one, many) => (e.records === 1 ? one : many);
const sequences = (e) => `${choose(e, "sequence number", "sequence numbers")} ${range(e.first_sequence, e.last_sequence)}`;
export const offsets = (e) => `${choose(e, "offset", "offsets")} ${range(e.result.base_offset, e.result.base_offset + e.records - 1)}`;

const isLost = (e) => e.response.status === "connection_closed" || e.response.status === "dropped";
const isError = (e) => e.response.status === "returned" && e.response.code !== 0;

// cause says what the producer learned from an attempt, and so why it sends the records again.
function cause(e) {
  if (isLost(e)) return `No response came. The producer cannot know whether ${choose(e, "the record is", "the records are")} stored.`;
  if (isError(e)) return `The response was an error: ${e.response.error}.`;
  return e.response.status === "not_requested" ? "The producer waits for no response." : "The response came, perhaps after the producer had given up.";
}

// isRetry reports whether a batch is sent again as it was. The page may not know the checksum of one without idempotence.
const isRetry = (e, before) => keyOf(e) === keyOf(before) || isNonidempotent(e) && isNonidempotent(before) && (e.crc === undefined || before.crc === undefined);

// sending says why the producer sends a batch, what it does, and which sequence numbers the records have.
export function sending(e, before) {
  const they = choose(e, "it has", "they have");
  const numbers = isNonidempotent(e) ? `Idempotence is off: ${they} no ${choose(e, "sequence number", "sequence numbers")}.` : `Idempotence is on: ${they} the ${sequences(e)}.`;
  if (!before) return ["", `The producer sends ${e.isPartOfBatch ? "a batch with this record" : plural(e.records, "record")}.`, numbers];
  const them = choose(e, "it", "them");
  if (isRetry(e, before)) return [cause(before), `So it sends ${them} again.`, isNonidempotent(e) ? "" : `The ${choose(e, "sequence number is", "sequence numbers are")} the same.`];
  const change = isNonidempotent(e) ? numbers
    : e.producer_id !== before.producer_id ? `The sender is a new producer, ${e.producer_id}, which begins at sequence number 0.`
    : e.epoch !== before.epoch ? `The producer has a new epoch, ${e.epoch}, which begins at sequence number 0.`
    : `Now ${they} the ${sequences(e)}.`;
  return [cause(before), `The application sends ${them} again, in another batch.`, change];
}

// handling says what the broker does with a batch: a class, a word and a sentence.
export function handling(e, earlier) {
  const records = choose(e, "record", "records");
  switch (e.result.outcome) {
    case "accepted":
      if (!earlier.some((o) => o.result.outcome === "accepted")) return ["good", "stored", `The broker appends the ${records} at ${offsets(e)}.`];
      return ["bad", "stored again", `${isNonidempotent(e) ? `Without sequence numbers, the broker cannot recognize the ${records}.` : "The broker has no batch with these numbers of this producer."} It appends the ${records} again, at ${offsets(e)}.`];
    case "duplicate":
      return ["retry", "recognized as a duplicate", `The broker has the ${sequences(e)} of this producer already. It appends nothing, and returns the offset from the first time.`];
    case "not_received":
      return isRejectedByRule(e) ? ["warn", "rejected", `The fault rule returned the error. The broker did not see the ${records}.`]
        : ["warn", "not stored", `The ${records} never reached the broker.`];
    case "unknown":
      return ["warn", "unknown", `The cluster did not respond. Nobody knows whether it has stored the ${records}.`];
    case "out_of_order":
      return ["warn", "rejected", `The sequence numbers do not continue after the newest batch: ${e.result.reason}.`];
    case "fenced":
      return ["warn", "rejected", `The producer has a newer epoch already: ${e.result.reason}.`];
  }
  return ["warn", "rejected", `${e.result.reason}.`];
}

// responseTo says which response the producer got: a class and words.
export function responseTo(e) {
  switch (e.response.status) {
    case "connection_closed": return ["lost", "response lost: the connection was closed"];
    case "dropped": return ["lost", "response dropped"];
    case "not_requested": return ["none", "no response requested (acks=0)"];
  }
  if (e.response.error === "DUPLICATE_SEQUENCE_NUMBER") return ["error", "error DUPLICATE_SEQUENCE_NUMBER, which clients take for a success"];
  return isError(e) ? ["error", `error ${e.response.error}`] : ["", `acknowledged: ${offsets(e)}`];
}

// conclusion says how often the records are stored, and why: a class and a sentence.
export function conclusion(events) {
  const [first] = events;
  const copies = copiesOf(events).length;
  const each = choose(first, "The record is", "Each record is");
  const them = choose(first, "it", "them");
  if (copies > 1) {
    return ["bad", `✗ ${each} stored ${copies === 2 ? "twice" : `${copies} times`}. ` + (isNonidempotent(first)
      ? "An idempotent producer numbers its records, so the broker would have recognized the second delivery."
      : "The broker recognizes a retry only if it has the same producer id, epoch and sequence numbers.")];
  }
  if (copies === 0 && events.some((e) => e.result.outcome === "fenced")) {
    return ["", `This batch is not stored, and no retry can change that: the broker rejects every batch of the old epoch ${first.epoch}.`];
  }
  if (copies === 0 && events.at(-1).result.outcome === "out_of_order") {
    return ["", `The broker did not store this batch. The producer can send the ${choose(first, "record", "records")} again after the missing ones, or in a new epoch.`];
  }
  if (copies === 0) return ["bad", `✗ ${choose(first, "The record is", "The records are")} not stored, unless the producer sends ${them} again.`];
  if (!events.some((e) => e.response.status === "returned" && e.response.code === 0)) {
    return ["", `${each} stored once, but the producer does not know it. If the application sends ${them} again in another batch, ${choose(first, "it is", "they are")} stored twice.`];
  }
  const recognized = events.some((e) => e.result.outcome === "duplicate");
  return ["good", `✓ ${each} stored once, and the producer knows it.${recognized ? " Because of the sequence numbers, the broker knew that the second delivery was a retry." : ""}`];
}
