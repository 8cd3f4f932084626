// The picture of a batch: each attempt to write it, from the producer to the broker and back, with what the broker
// remembers of the producer. All its sentences come from the server.
import { WINDOW } from "./batch.js";
import { el, plural, range } from "./dom.js";

export const tag = ({ look, text }) => el("span", { class: `tag ${look}` }, text);

// boxes draws the batches that a broker remembers, and highlights the batch that begins with the marked sequence.
export function boxes(all, marked, label) {
  if (all.length === 0) return el("p", {}, "no batch of this epoch");
  const empty = Array.from({ length: WINDOW - all.length }, () => el("li", { class: "empty", "aria-hidden": "true" }));
  return el("ol", { class: "window", "aria-label": label }, all.map((b) => (b
    ? el("li", { class: b.first_sequence === marked ? "marked" : "" }, range(b.first_sequence, b.last_sequence))
    : el("li", { class: "empty" }, "earlier"))), empty);
}

const remembered = (w) => [
  el("p", { class: "hint" }, "It remembers the last five batches of the producer, by their sequence numbers:"),
  boxes(w.has_earlier ? [undefined, ...w.batches] : w.batches, w.marked, `The batches of producer ${w.producer_id} that the broker remembers`),
];

const attempt = (a) => [
  a.omitted && el("li", {}, plural(a.omitted, "more attempt")),
  el("li", { class: "attempt" },
    el("div", { class: "producer" },
      a.later_ms && el("small", {}, `${a.later_ms} ms later`), a.why && el("p", {}, a.why), el("b", {}, a.action), a.numbers && el("p", {}, a.numbers)),
    el("p", { class: a.arrived ? "there" : "there lost" }, a.way),
    el("div", { class: "broker" }, el("p", {}, tag(a.result), " ", a.handling), a.broker && el("small", {}, a.broker), a.window && remembered(a.window)),
    a.response && el("p", { class: `back ${a.response.kind}` }, a.response.text),
    a.rules && el("p", { class: "hint cause" }, "caused by ", a.rules.map((r, i) => [i > 0 && " and ", el("code", {}, r)]))),
];

// picture draws the attempts to write a batch, or the copies of a record.
export const picture = (p) => [
  p.caption && el("p", { class: "hint" }, p.caption),
  el("div", { class: "picture" },
    p.attempts.length > 0 && el("div", { class: "ends", "aria-hidden": "true" },
      el("b", {}, "Producer ", el("small", {}, p.clients)), el("b", {}, "Broker ", el("small", {}, `partition ${p.partition}`))),
    el("ol", {}, p.attempts.map(attempt)),
    p.copies.length > 0 && el("ol", { class: `log ${p.conclusion.look}` }, el("li", {}, "Now in the log:"), p.copies.map((c) => el("li", {}, c.text))),
    el("p", { class: `conclusion ${p.conclusion.look}` }, p.conclusion.text)),
];
