// The list of batches. Each line has all attempts to write one batch, and opens to its picture.
import { picture, tag } from "./batch_picture.js";
import { $, details, el, isOpen, onAction, onRedraw, patch, plural } from "./dom.js";
import { toggleChoice } from "./featured.js";
import { recordsOf } from "./partition.js";
import { TRANSACTION_LOOKS } from "./record_table.js";

const MAX_NEW = 30; // events that may arrive between two loads; more are too many to read
const EMPTY = { rows: [], newer: 0, older: 0, topics: [], last_event: 0, forgotten: 0 };

let list = EMPTY;
let until = 0; // the number of the newest row of the older page that the user has chosen, or 0
let wantsNewest = true; // the next list replaces the rows, even if one is open
let isFast = false; // more batches arrive than anyone can read

const clock = new Intl.DateTimeFormat([], { hour: "2-digit", minute: "2-digit", second: "2-digit", fractionalSecondDigits: 3, hour12: false });

const row = (r) => el("li", { "data-key": r.key }, details(`batch ${r.key}`, {}, [
  el("span", { class: "time" }, clock.format(new Date(r.time))),
  el("span", { class: "name" }, el("b", {}, r.name), r.records && [" ", el("small", {}, r.records)]),
  el("span", { class: "attempts" },
    r.attempts.map((a) => el("span", {}, tag(a.result), " ", a.response)),
    r.more_attempts > 0 && `and ${r.more_attempts} more`,
    r.transaction && el("span", { class: "transaction" }, tag({ look: TRANSACTION_LOOKS[r.transaction], text: r.transaction })),
    r.remark && el("span", { class: "remark" }, tag(r.remark))),
], () => (r.picture ? [picture(r.picture), recordsOf(r.picture.copies)] : r.rules.map((rule) => el("p", { class: "hint" }, "caused by ", el("code", {}, rule))))));

function draw() {
  const topics = new Set([...list.topics, $("topic").value].filter(Boolean));
  patch($("topic"), ["", ...[...topics].sort()].map((t) => el("option", { value: t, "data-key": t }, t || "all topics")));
  $("more").hidden = list.newer === 0;
  patch($("more"), `Show ${until > 0 ? plural(list.newer, "newer batch", "newer batches") : plural(list.newer, "new batch", "new batches")}`);
  $("older").hidden = list.older === 0;
  patch($("older"), `Show older batches (${list.older.toLocaleString("en")} more)`);
  $("missed").hidden = list.forgotten === 0;
  patch($("missed"), `${plural(list.forgotten, "event is", "events are")} not on this page. The broker keeps only the newest, and of the older ones faults and retries.`);
  patch($("batches"), list.rows.length > 0 ? list.rows.map(row) : el("li", { class: "hint" }, "No batches."));
}

// isHeld reports whether the rows stay as they are: while one is open, and while too many arrive.
const isHeld = () => !wantsNewest && list.rows.length > 0 && (isFast || list.rows.some((r) => isOpen(`batch ${r.key}`)));

// listQuery returns the parameters of the overview that choose the rows.
export function listQuery() {
  const top = until || (isHeld() ? list.rows[0].number : 0);
  return { ...($("topic").value && { topic: $("topic").value }), ...($("notable").checked && { notable: true }), ...(top && { until: top }) };
}

// setList draws a list that was loaded with a query. It reports whether the list has to be loaded again soon.
export function setList(next, query) {
  isFast = next.last_event - list.last_event > MAX_NEW && !wantsNewest;
  const wasReset = next.last_event < list.last_event;
  const keepsRows = isHeld() && !wasReset;
  const fresh = new Map(next.rows.map((r) => [r.key, r]));
  const added = next.rows.filter((r) => r.number > list.rows[0]?.number).length;
  // A row that is held stays, even if the broker has forgotten its events.
  list = keepsRows ? { ...next, rows: list.rows.map((r) => fresh.get(r.key) ?? r), newer: next.newer + added, older: Math.max(0, next.older - added) } : next;
  wantsNewest = false;
  draw();
  const awaitsEnd = list.rows.some((r) => r.transaction === "open"); // the end of a transaction is no event
  return isFast || awaitsEnd || (query.until ?? 0) !== (listQuery().until ?? 0);
}

// firstTopic returns the topic of the oldest batch, or undefined.
export const firstTopic = () => list.topics[0];

// clearBatches deletes all batches from the page, after a reset of the broker.
export function clearBatches() {
  [list, until, wantsNewest] = [EMPTY, 0, true];
  draw();
}

// startBatches gets the function that loads the overview with the user's new choice.
export function startBatches(load) {
  const show = (top) => {
    [until, wantsNewest] = [top, true];
    $("batches").scrollTop = 0;
    load();
  };
  onRedraw(draw);
  onAction("more", () => show(0));
  onAction("older", () => show(list.rows.at(-1).number - 1));
  for (const id of ["topic", "notable"]) $(id).addEventListener("change", () => show(0));
  $("batches").addEventListener("click", ({ target }) => { // before the click opens or closes the batch
    const batch = target.closest("#batches > li > details > summary")?.parentNode;
    const clicked = list.rows.find((r) => r.key === batch?.parentNode.dataset.key);
    if (clicked?.can_feature) toggleChoice(clicked.key, !batch.open);
  });
  draw();
}
