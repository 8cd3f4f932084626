// The batch that the first screen draws: the newest retry, gap or fenced batch, unless the user has chosen one.
import { batches } from "./batch.js";
import { picture } from "./batch_picture.js";
import { button, el, onAction, redraw } from "./dom.js";

/** @typedef {{number: number, attempt: number, crc: number, result: {outcome: string}, response: {status: string, code: number}}} BatchEvent */
/** @typedef {{key: string, events: BatchEvent[], title: string, number: number}} Featured */

/** @type {string | undefined} the key of the batch that the user has chosen */
let chosen;

/**
 * titleOf says what is remarkable about one attempt to write a batch, or returns "".
 * @param {BatchEvent} e
 * @param {BatchEvent[]} events all attempts
 * @param {boolean} hasFindings
 */
function titleOf(e, events, hasFindings) {
  if (e.result.outcome === "out_of_order") return "A batch was out of order, and the broker rejected it";
  if (e.result.outcome === "fenced") return "A batch of an old epoch was fenced";
  if (e.result.outcome !== "duplicate") return "";
  if (hasFindings && events.some((other) => other.crc !== e.crc)) return ""; // it may have other records, which a finding shows
  const wasLost = events.some((other) => other.response.status !== "returned");
  return wasLost && !hasFindings ? "A response was lost, and nothing was stored twice" : "A batch was sent again, and the broker recognized it";
}

/**
 * feature returns a batch with its last remarkable attempt, if it has one.
 * @param {string} key
 * @param {boolean} hasFindings
 * @returns {Featured | undefined}
 */
function feature(key, hasFindings) {
  /** @type {BatchEvent[]} */
  const events = batches.get(key) ?? [];
  const last = events.findLast((e) => titleOf(e, events, hasFindings));
  return last && { key, events, title: titleOf(last, events, hasFindings), number: last.number };
}

/** @param {boolean} hasFindings */
function newest(hasFindings) {
  /** @type {Featured | undefined} */
  let found;
  for (const key of batches.keys()) {
    const next = feature(key, hasFindings);
    if (next && next.number > (found?.number ?? 0)) found = next;
  }
  return found;
}

/**
 * featured draws the batch. It returns undefined if there is none.
 * @param {boolean} hasFindings
 */
export function featured(hasFindings) {
  const kept = chosen === undefined ? undefined : feature(chosen, hasFindings);
  const shown = kept ?? newest(hasFindings);
  return shown && [
    el("div", { class: "bar" }, el("h2", {}, shown.title), kept ? button("Follow the newest", "follow-batches") : button("Keep this one", "keep-batch", { batch: shown.key })),
    el("p", { class: "hint" }, kept ? "This is the batch that you have chosen:" : "This is the newest retry, gap or fenced batch:"),
    picture(shown.events.toSorted((a, b) => a.attempt - b.attempt)),
  ];
}

/**
 * toggleChoice keeps a retry, gap or fenced batch on the first screen while it is open in the list.
 * @param {string} key
 * @param {boolean} isOpen
 */
export function toggleChoice(key, isOpen) {
  if (isOpen && feature(key, false)) chosen = key;
  if (!isOpen && key === chosen) forgetChoice();
}

export function forgetChoice() { chosen = undefined; }

export function startFeatured() {
  onAction("keep-batch", (/** @type {{batch: string}} */ { batch }) => { chosen = batch; redraw(); });
  onAction("follow-batches", () => { forgetChoice(); redraw(); });
}
