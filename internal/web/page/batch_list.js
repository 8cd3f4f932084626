// The list of batches. Each line has all attempts to write one batch, and opens to its picture.
import { batches, isNonidempotent, keyOf, partitionOf } from "./batch.js";
import { $, details, el, isOpen, number, onAction, onRedraw, patch, plural, range } from "./dom.js";
import { toggleChoice } from "./featured.js";
import { recordsOf } from "./partition.js";
import { picture } from "./batch_picture.js";

const MAX_ROWS = 200;
const MAX_BATCHES = 5000; // kept, and not more than twice as many for a short time
const MAX_ATTEMPTS = 4; // shown in a line
const MAX_NEW = 30; // batches that may arrive between two draws; more are too many to read
const DRAW_INTERVAL = 400; // ms

let missed = 0;
let newest = 0; // the number of the first event of the newest batch that is shown
let counted = 0; // batches that had arrived at the last draw
let arrived = 0;
let timer = 0;

export function addEvent(e) {
  const key = keyOf(e);
  if (!batches.has(key)) {
    batches.set(key, []);
    arrived++;
  }
  batches.get(key).push(e);
  if (batches.size > 2 * MAX_BATCHES) forget();
  schedule();
}

const isRoutine = ([e, ...others]) => others.length === 0 && !e.rules && e.response.code === 0;

// forget deletes the oldest batches, those without faults and retries first.
function forget() {
  for (const routine of [true, false]) {
    for (const [key, events] of batches) {
      if (batches.size <= MAX_BATCHES) return;
      if (!routine || isRoutine(events)) batches.delete(key);
    }
  }
}

// schedule draws everything that arrives within an interval together.
function schedule() {
  timer ||= setTimeout(() => { timer = 0; draw(); }, DRAW_INTERVAL);
}

const clock = new Intl.DateTimeFormat([], { hour: "2-digit", minute: "2-digit", second: "2-digit", fractionalSecondDigits: 3, hour12: false });

// Red is only for findings of the verdict. An error response may be correct.
const RESULTS = {
  accepted: ["good", "stored"], duplicate: ["retry", "recognized"], not_received: ["warn", "not stored"], processed: ["", "handled"], unknown: ["warn", "unknown"],
  out_of_order: ["warn", "out of order"], fenced: ["warn", "fenced"], rejected: ["warn", "rejected"],
};

function responseOf({ kind, response }) {
  switch (response.status) {
    case "connection_closed": return "✗ response lost";
    case "dropped": return "✗ response dropped";
    case "not_requested": return "no response";
  }
  return response.code !== 0 ? `✗ ${response.error}` : kind === "batch" ? "✓ acknowledged" : "returned";
}

function nameOf(e) {
  if (e.kind !== "batch") return [el("b", {}, e.api)];
  const numbers = isNonidempotent(e) ? "without idempotence" : `with ${e.records === 1 ? "sequence" : "sequences"} ${range(e.first_sequence, e.last_sequence)} of producer ${e.producer_id}, epoch ${e.epoch}`;
  const records = `${plural(e.records, "record")} ${numbers}`;
  return [el("b", {}, partitionOf(e)), " ", el("small", {}, records)];
}

function attempt(e, i, events) {
  const again = e.result.outcome === "accepted" && events.slice(0, i).some((o) => o.result.outcome === "accepted");
  const [color, word] = again ? ["bad", "stored again"] : RESULTS[e.result.outcome];
  return el("span", {}, el("span", { class: `tag ${color}` }, word), " ", responseOf(e));
}

function row([key, events]) {
  const [first] = events;
  return el("li", { "data-key": key }, details(`batch ${key}`, {}, [
    el("span", { class: "time" }, clock.format(new Date(first.time))),
    el("span", { class: "name" }, nameOf(first)),
    el("span", { class: "attempts" }, events.slice(0, MAX_ATTEMPTS).map(attempt), events.length > MAX_ATTEMPTS && `and ${events.length - MAX_ATTEMPTS} more`),
  ], () => content(events)));
}

function content(events) {
  if (events[0].kind !== "batch") return events[0].rules.map((r) => el("p", { class: "hint" }, "caused by ", el("code", {}, r)));
  return [picture(events.toSorted((a, b) => a.attempt - b.attempt)), recordsOf(events)];
}

const isShown = ([e, ...others]) => ($("topic").value === "" || e.topic === $("topic").value) && (!$("notable").checked || !isRoutine([e, ...others]));

function draw() {
  showTopics();
  const all = [...batches].filter(([, events]) => isShown(events));
  // While more arrive than anyone can read, and while a batch is open, the list stays as it is.
  const fast = arrived - counted > MAX_NEW && newest > 0;
  counted = arrived;
  if (fast) schedule();
  else if (!all.some(([key, events]) => events[0].number <= newest && isOpen(`batch ${key}`))) newest = Infinity;
  const rows = all.filter(([, events]) => events[0].number <= newest);
  const waiting = all.length - rows.length;
  if (newest === Infinity) newest = Math.max(0, ...rows.map(([, events]) => events[0].number));
  $("more").hidden = waiting === 0;
  patch($("more"), `Show ${plural(waiting, "new batch", "new batches")}`);
  $("missed").hidden = missed === 0;
  patch($("missed"), `${number(missed)} events are not on this page. The broker keeps only the newest, and of the older ones faults and retries.`);
  patch($("batches"), rows.length > 0 ? rows.slice(-MAX_ROWS).reverse().map(row) : el("li", { class: "hint" }, "No batches."));
}

// showNew shows all batches that have arrived.
function showNew() {
  newest = 0;
  counted = arrived;
  draw();
}

// showTopics lists the topics in the filter.
function showTopics() {
  const topics = new Set([...batches.values()].map(([e]) => e.topic).filter(Boolean));
  patch($("topic"), ["", ...[...topics].sort()].map((t) => el("option", { value: t, "data-key": t }, t || "all topics")));
}

export function addMissed(n) {
  missed += n;
  schedule();
}

// clearBatches deletes all batches from the page, after a reset of the broker.
export function clearBatches() {
  batches.clear();
  missed = 0;
  showNew();
}

export function startBatches() {
  onRedraw(draw);
  onAction("more", showNew);
  $("batches").addEventListener("click", ({ target }) => { // before the click opens or closes the batch
    const batch = target.closest("#batches > li > details > summary")?.parentNode;
    if (batch) toggleChoice(batch.parentNode.dataset.key, !batch.open);
  });
  for (const id of ["topic", "notable"]) $(id).addEventListener("change", showNew);
  draw();
}
