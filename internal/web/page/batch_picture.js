// The picture of a batch: each attempt to write it, from the producer to the broker and back, with what the broker
// remembers of the producer.
import { batches, copiesOf, isNonidempotent, isRejectedByRule, partitionOf, remembered, WINDOW } from "./batch.js";
import { el, plural, range } from "./dom.js";
import { conclusion, handling, offsets, responseTo, sending } from "./batch_sentences.js";

const FIRST = 4; // attempts that are shown of a batch that was sent very often
const LAST = 2;

// boxes draws the batches that a broker remembers, and highlights the batch that begins with the marked sequence.
export function boxes(all, marked, label) {
  if (all.length === 0) return el("p", {}, "no batch of this epoch");
  const empty = Array.from({ length: WINDOW - all.length }, () => el("li", { class: "empty", "aria-hidden": "true" }));
  return el("ol", { class: "window", "aria-label": label }, all.map((b) => (b
    ? el("li", { class: b.first_sequence === marked ? "marked" : "" }, range(b.first_sequence, b.last_sequence))
    : el("li", { class: "empty" }, "earlier"))), empty);
}

function broker(e, i, events, known) {
  const [color, word, sentence] = handling(e, events.slice(0, i));
  const isOther = events.some((o) => o.node !== e.node);
  return el("div", { class: "broker" },
    el("p", {}, el("span", { class: `tag ${color}` }, word), " ", sentence),
    isOther && el("small", {}, `This is broker ${e.node}.`),
    !e.isPartOfBatch && !isNonidempotent(e) && e.result.outcome !== "not_received" && [
      el("p", { class: "hint" }, "It remembers the last five batches of the producer, by their sequence numbers:"),
      boxes(remembered(e, known), e.first_sequence, `The batches of producer ${e.producer_id} that the broker remembers`),
    ]);
}

function attempt(e, i, events, known) {
  const [why, action, note] = sending(e, events[i - 1]);
  const later = i > 0 ? new Date(e.time) - new Date(events[i - 1].time) : 0; // in ms; examples have no time
  const [sign, response] = responseTo(e);
  const arrived = (o) => o.result.outcome !== "not_received";
  const delivered = events.slice(0, i).some(arrived) ? "delivered again" : "delivered";
  return el("li", { class: "attempt" },
    el("div", { class: "producer" }, later > 0 && el("small", {}, `${later} ms later`), why && el("p", {}, why), el("b", {}, action), note && el("p", {}, note)),
    el("p", { class: arrived(e) ? "there" : "there lost" }, arrived(e) ? delivered : isRejectedByRule(e) ? "stopped by the fault rule" : "lost on the way"),
    broker(e, i, events, known),
    (arrived(e) || sign !== "lost") && el("p", { class: `back ${sign}` }, response),
    e.rules?.length > 0 && el("p", { class: "hint cause" }, "caused by ", e.rules.map((r) => el("code", {}, r))));
}

// picture draws the events of a batch, or of the copies of a record. problem says what is wrong with a record if the
// events do not show it. known has the events of other batches, too.
export function picture(events, { problem, known = [...batches.values()].flat() } = {}) {
  const copies = copiesOf(events);
  const [color, text] = problem ? ["bad", `✗ ${problem}`] : conclusion(events);
  const clients = [...new Set(events.map((e) => e.client).filter(Boolean))].join(", ");
  const attempts = events.map((e, i) => (i < FIRST || i >= events.length - LAST) && attempt(e, i, events, known));
  const hidden = attempts.filter((a) => !a).length;
  if (hidden > 0) attempts.splice(FIRST, hidden, el("li", {}, `${plural(hidden, "more attempt")}`));
  return el("div", { class: "picture" },
    el("div", { class: "ends", "aria-hidden": "true" },
      el("b", {}, "Producer ", el("small", {}, clients)), el("b", {}, "Broker ", el("small", {}, `partition ${partitionOf(events[0])}`))),
    el("ol", {}, attempts),
    copies.length > 0 && el("ol", { class: "log" }, el("li", {}, `Now in ${partitionOf(events[0])}:`),
      copies.map((e, i) => el("li", {}, offsets(e), i > 0 && ": the same again"))),
    el("p", { class: `conclusion ${color}` }, text));
}
