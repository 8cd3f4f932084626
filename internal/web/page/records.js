// Reads, searches and writes the records of the chosen topic.
import { $, button, el, number, onAction, onRedraw, onSubmit, patch, plural, redraw, request } from "./dom.js";
import { recordTable } from "./record_table.js";
import { ALL, chosen } from "./topics.js";

/** @typedef {import("./record_table.js").StoredRecord} StoredRecord */
/** @typedef {import("./topics.js").Choice} Choice */

/**
 * A View says which records are shown. Without a limit it is a page of the log, with the newest record first.
 * @typedef {object} View
 * @property {number} offset of the first record in each partition; a negative one counts from the end
 * @property {string} contains
 * @property {number} [limit] of a search
 */

/** @typedef {(c: Choice, v: View, records: StoredRecord[]) => unknown} Display */

const PAGE = 20; // records shown at first
const MAX_RECORDS = 2000; // shown of a search, and loaded to find the newest of all partitions

/** @type {View} */
const NEWEST = { offset: -PAGE, contains: "" };

let view = NEWEST;
let requests = 0; // so far
let drawn = 0; // the request whose response is shown, or after which the view has changed

/** @type {() => unknown} */
let content = () => undefined;

const draw = () => patch($("records"), content());

/** @param {string} id */
const input = (id) => /** @type {HTMLInputElement} */ ($(id));

/** @param {string} topic */
export const recordsPath = (topic) => `/records/${encodeURIComponent(topic)}`;

/**
 * @param {Choice} c
 * @param {View} v
 * @returns {Promise<StoredRecord[]>}
 */
function load(c, v) {
  const query = new URLSearchParams({ offset: `${v.offset}` });
  if (c.partition !== ALL) query.set("partition", `${c.partition}`);
  if (input("committed").checked) query.set("committed", "true");
  if (input("decode").checked && !$("can-decode")?.hidden) query.set("decode", "true");
  if (v.contains) query.set("contains", v.contains);
  if (v.limit) query.set("limit", `${v.limit + 1}`); // one more shows whether there are more
  else if (c.partition !== ALL) query.set("limit", `${PAGE}`);
  else query.set("offset", `${-Math.max(2, Math.min(PAGE, Math.floor(MAX_RECORDS / c.partitions)))}`); // the last one may be a marker
  return request("GET", `${recordsPath(c.topic)}?${query}`);
}

/** @param {...unknown} text */
const status = (...text) => el("p", { class: "hint", id: "found" }, text);

/** @type {Display} the result of a search */
function found(c, v, records) {
  const shown = records.slice(0, v.limit);
  const more = records.length > shown.length;
  const where = c.partitions === 1 ? c.topic : c.partition === ALL ? `all ${number(c.partitions)} partitions` : `partition ${c.partition}`;
  const what = `${v.contains && ` with “${v.contains}”`} in ${where}${v.offset === 0 ? "" : ` from offset ${v.offset}`}.`;
  return [
    status(shown.length === 0 ? "No records" : `${more ? "The first " : ""}${plural(shown.length, "record")}`, what,
      shown.length === 0 && (c.records === 0 ? " The topic is empty." : v.contains && " The text must be exactly as it is stored, with its case and spaces."),
      more && shown.length === MAX_RECORDS && " The page shows no more: choose a partition or an offset."),
    shown.length > 0 && recordTable(c.topic, shown, "Records that were found", c.partition === ALL),
    el("p", {},
      more && shown.length < MAX_RECORDS && button("Show more", "more-records"),
      c.partitions > 1 && c.partition !== ALL && button("Search all partitions", "choose-topic", { topic: c.topic }),
      button("Newest", "newest-records")),
  ];
}

/** @type {Display} a part of the log */
function page(c, v, records) {
  if (records.length === 0 && v === NEWEST) return status("No records.");
  if (c.partition === ALL) {
    const newest = records.toSorted((a, b) => Date.parse(b.time) - Date.parse(a.time) || b.offset - a.offset).slice(0, PAGE);
    return [status("The last records of all partitions, the newest first.", c.records > newest.length && " For earlier ones, search or choose a partition."),
      recordTable(c.topic, newest, "Records of the topic", true)];
  }
  const [first, last] = [records[0]?.offset, records[records.length - 1]?.offset];
  return [
    status(records.length === 0 ? "No records." : "The newest first."),
    records.length > 0 && recordTable(c.topic, records.toReversed(), "Records of the partition"),
    el("p", {},
      first > 0 && button("Earlier", "read-from", { offset: Math.max(0, first - PAGE) }),
      records.length === PAGE && v !== NEWEST && button("Later", "read-from", { offset: last + 1 }),
      v !== NEWEST && button("Newest", "newest-records")),
  ];
}

async function read() {
  const [c, v, n] = [chosen(), view, ++requests];
  if (!c) return;
  const result = await load(c, v).then(
    (records) => () => (v.limit ? found : page)(c, v, records),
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

// refreshRecords loads the records again, unless that means a search.
export const refreshRecords = () => (view.limit ? undefined : read());

// search shows what the form asks for.
function search() {
  const [from, contains] = [input("from").value, input("contains").value];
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
  input("from").value = input("contains").value = "";
  return search();
}

async function write() {
  const c = chosen();
  if (!c) return;
  const record = { partition: c.partition === ALL ? undefined : c.partition, key: input("new-key").value || null, value: input("new-value").value };
  try {
    const [written] = await request("POST", recordsPath(c.topic), JSON.stringify([record]));
    patch($("written"), `Written at offset ${written.offset} of partition ${written.partition}.`);
    await showNewest();
  } catch (e) {
    patch($("written"), /** @type {{error: string}} */ (e).error);
  }
}

export function startRecords() {
  onRedraw(draw);
  $("format")?.addEventListener("change", redraw);
  for (const id of ["committed", "decode"]) $(id)?.addEventListener("change", read);
  $("read")?.addEventListener("submit", (event) => { event.preventDefault(); search(); });
  onSubmit("write", write);
  onAction("read-from", (/** @type {{offset: string}} */ { offset }) => show({ offset: Number(offset), contains: "" }));
  onAction("more-records", () => show({ ...view, limit: Math.min(MAX_RECORDS, 10 * (view.limit ?? PAGE)) }));
  onAction("newest-records", showNewest);
}
