// Reads, searches and writes the records of the chosen topic.
import { $, button, el, number, onAction, onRedraw, onSubmit, patch, plural, redraw, request } from "./dom.js";
import { recordTable } from "./record_table.js";
import { ALL, chosen, topicPath } from "./topics.js";

/** @typedef {import("./record_table.js").StoredRecord} StoredRecord */
/** @typedef {import("./topics.js").Choice} Choice */

/**
 * A View says which records are shown. Without a limit it is a page of the log, with the newest record first.
 * @typedef {object} View
 * @property {number} [offset] the first records from there on are shown; without it, the last records
 * @property {number} [before] the offset at which the records end
 * @property {string} contains
 * @property {number} [limit] of a search
 */

/** @typedef {{records: StoredRecord[], earlier?: number, later?: number, incomplete?: boolean, topic_deleted?: boolean}} Page */
/** @typedef {(c: Choice, v: View, page: Page) => unknown} Display */

const PAGE = 20; // records shown at first
const MAX_RECORDS = 2000; // shown of a search

const INCOMPLETE = "There may be more: one page reads only a part of a large log.";

/** @type {View} */
const NEWEST = { contains: "" };

let view = NEWEST;
let requests = 0; // so far
let drawn = 0; // the request whose response is shown, or after which the view has changed

/** @type {() => unknown} */
let content = () => undefined;

const draw = () => patch($("records"), content());

/** @param {string} id */
const input = (id) => /** @type {HTMLInputElement} */ ($(id));

/**
 * @param {Choice} c
 * @param {View} v
 * @returns {Promise<Page>}
 */
function load(c, v) {
  const query = new URLSearchParams({ limit: `${v.limit ? v.limit + 1 : PAGE}` }); // one more shows whether a search has more
  if (v.offset !== undefined) query.set("offset", `${v.offset}`);
  if (v.before !== undefined) query.set("before", `${v.before}`);
  if (c.partition !== ALL) query.set("partition", `${c.partition}`);
  if (input("committed").checked) query.set("committed", "true");
  if (input("decode").checked && !$("can-decode")?.hidden) query.set("decode", "true");
  if (v.contains) query.set("contains", v.contains);
  return request("GET", `${topicPath(c.topic)}/records?${query}`);
}

/** @param {...unknown} text */
const status = (...text) => el("p", { class: "hint", id: "found" }, text);

/** @type {Display} the result of a search */
function found(c, v, { records, incomplete }) {
  const shown = records.slice(0, v.limit);
  const more = records.length > shown.length;
  const where = c.partitions === 1 ? c.topic : c.partition === ALL ? `all ${number(c.partitions)} partitions` : `partition ${c.partition}`;
  const what = `${v.contains && ` with “${v.contains}”`} in ${where}${v.offset === 0 ? "" : ` from offset ${v.offset}`}.`;
  return [
    status(shown.length === 0 ? "No records" : `${more ? "The first " : ""}${plural(shown.length, "record")}`, what,
      shown.length === 0 && (c.records === 0 ? " The topic is empty." : v.contains && " The text must be exactly as it is stored, with its case and spaces."),
      incomplete && ` ${INCOMPLETE}`,
      more && shown.length === MAX_RECORDS && " The page shows no more: choose a partition or an offset."),
    shown.length > 0 && recordTable(c.topic, shown, "Records that were found", c.partition === ALL),
    el("p", {},
      more && shown.length < MAX_RECORDS && button("Show more", "more-records"),
      c.partitions > 1 && c.partition !== ALL && button("Search all partitions", "choose-topic", { topic: c.topic }),
      button("Newest", "newest-records")),
  ];
}

/** @type {Display} a part of the log */
function page(c, v, { records, earlier, later, incomplete }) {
  const ofAll = c.partition === ALL;
  const order = ofAll ? "The last records of all partitions, the newest first." : "The newest first.";
  return [
    status(records.length === 0 ? "No records." : order, incomplete && ` ${INCOMPLETE}`,
      ofAll && c.records > records.length && " For earlier ones, search or choose a partition."),
    records.length > 0 && recordTable(c.topic, records.toReversed(), ofAll ? "Records of the topic" : "Records of the partition", ofAll),
    (earlier !== undefined || v !== NEWEST) && el("p", {},
      earlier !== undefined && button("Earlier", "read-before", { offset: earlier }),
      later !== undefined && button("Later", "read-from", { offset: later }),
      v !== NEWEST && button("Newest", "newest-records")),
  ];
}

async function read() {
  const [c, v, n] = [chosen(), view, ++requests];
  if (!c) return;
  const result = await load(c, v).then(
    (loaded) => () => (v.limit ? found : page)(c, v, loaded),
    (e) => () => el("p", { class: "near" }, e.error));
  if (n <= drawn) return;
  [drawn, content] = [n, result];
  draw();
}

/** @param {View} v */
function show(v) {
  [view, drawn] = [v, requests];
  return read();
}

// refreshRecords loads the records again, also those of a search.
export const refreshRecords = read;

// search shows what the form asks for.
function search() {
  const [from, contains] = [input("from").value, input("wanted").value];
  return show(from === "" && contains === "" ? NEWEST : { offset: Number(from), contains, limit: PAGE });
}

// showChosen shows another topic or partition. A search goes on there.
export function showChosen() {
  patch($("written"));
  content = () => status("Loading");
  draw();
  search();
}

function showNewest() {
  input("from").value = input("wanted").value = "";
  return search();
}

async function write() {
  const c = chosen();
  if (!c) return;
  const record = { partition: c.partition === ALL ? undefined : c.partition, key: input("new-key").value || null, value: input("new-value").value };
  try {
    const [written] = await request("POST", `/records/${encodeURIComponent(c.topic)}`, JSON.stringify([record]));
    patch($("written"), `Written at offset ${written.offset} of partition ${written.partition}.`);
    await showNewest();
  } catch (e) {
    patch($("written"), /** @type {{error: string}} */ (e).error);
  }
}

export function startRecords() {
  onRedraw(draw);
  $("format")?.addEventListener("change", redraw);
  $("committed")?.addEventListener("change", search); // the pages have other records then
  $("decode")?.addEventListener("change", read);
  $("read")?.addEventListener("submit", (event) => { event.preventDefault(); search(); });
  onSubmit("write", write);
  onAction("read-from", (/** @type {{offset: string}} */ { offset }) => show({ offset: Number(offset), contains: "" }));
  onAction("read-before", (/** @type {{offset: string}} */ { offset }) => show({ before: Number(offset), contains: "" }));
  onAction("more-records", () => show({ ...view, limit: Math.min(MAX_RECORDS, 10 * (view.limit ?? PAGE)) }));
  onAction("newest-records", showNewest);
}
