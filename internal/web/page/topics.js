// The list of all topics, and the choice of the topic and the partition whose records are shown.
import { $, button, el, number, onAction, patch, plural, request } from "./dom.js";

/** @typedef {{topic: string, partitions: number, records: number}} Topic */
/** @typedef {Topic & {partition: number}} Choice */

/** ALL is the partition of a choice of all partitions. */
export const ALL = -1;

const MAX_TOPICS = 200; // shown

const filter = /** @type {HTMLInputElement} */ ($("topic-filter"));
const select = /** @type {HTMLSelectElement} */ ($("partition"));

/** @type {Topic[]} */
let topics = [];
let name = "";
let partition = ALL;
let fixed = false; // whether the choice stays if another topic gets records

/** @type {() => void} */
let changed = () => {};

/** @returns {Choice | undefined} nothing if there are no topics */
export function chosen() {
  const t = topics.find((t) => t.topic === name);
  return t && { ...t, partition: t.partitions === 1 ? 0 : partition < t.partitions ? partition : ALL };
}

/** @param {string} topic */
export const topicPath = (topic) => `/topics/${encodeURIComponent(topic)}`;

/** @param {Topic} t */
const isInternal = (t) => t.topic.startsWith("__");

/** @param {Topic} t */
const item = (t) => el("li", { "data-key": t.topic },
  button([el("b", {}, t.topic), " ", el("small", {}, t.records === 0 ? "empty" : plural(t.records, "record"), `, ${plural(t.partitions, "partition")}`)],
    "choose-topic", { topic: t.topic }, { class: false, "aria-current": t.topic === name && "true" }));

function draw() {
  const text = filter.value.trim();
  const matching = topics.filter((t) => t.topic.toLowerCase().includes(text.toLowerCase()));
  patch($("topic-list"), matching.slice(0, MAX_TOPICS).map(item),
    matching.length > MAX_TOPICS && el("li", { class: "hint" }, `and ${number(matching.length - MAX_TOPICS)} more: use the filter`),
    matching.length === 0 && el("li", { class: "hint" }, topics.length === 0 ? "No topics." : `No topic has “${text}” in its name.`));
  const c = chosen();
  /** @type {HTMLElement} */ ($("topic-details")).hidden = !c;
  if (!c) return;
  patch($("topic-name"), c.topic);
  const numbers = [...(c.partitions > 1 ? [ALL] : []), ...Array(c.partitions).keys()];
  patch(select, numbers.map((p) => el("option", { value: p, "data-key": p }, p === ALL ? `all ${number(c.partitions)}` : `${p}`)));
  select.value = `${c.partition}`;
}

/**
 * @param {string} topic
 * @param {number} p
 */
function choose(topic, p) {
  [name, partition] = [topic, p];
  draw();
  changed();
}

/**
 * refreshTopics loads the topics. Until the user chooses, the topic of the first batch is shown, or else one with records.
 * @param {() => string | undefined} firstTopic
 */
export async function refreshTopics(firstTopic) {
  /** @type {Topic[]} */
  const all = await request("GET", "/topics") || [];
  topics = all.toSorted((a, b) => Number(isInternal(a)) - Number(isInternal(b)) || a.topic.localeCompare(b.topic, "en"));
  if (!fixed || !chosen()) {
    const produced = topics.find((t) => t.topic === firstTopic());
    const t = produced || topics.find((t) => t.records > 0 && !isInternal(t)) || topics[0];
    fixed = produced !== undefined;
    if (t && t.topic !== name) choose(t.topic, ALL);
  }
  draw();
}

/** @param {() => void} onChange is called after another topic or partition was chosen */
export function startTopics(onChange) {
  changed = onChange;
  filter.addEventListener("input", draw);
  $("topic-details")?.addEventListener("input", () => { fixed = true; });
  select.addEventListener("change", () => { fixed = true; choose(name, Number(select.value)); });
  onAction("choose-topic", (/** @type {{topic: string}} */ { topic }) => { fixed = true; choose(topic, ALL); });
  onAction("show-topic", (/** @type {{topic: string, partition?: string}} */ data) => {
    fixed = true;
    filter.value = "";
    choose(data.topic, Number(data.partition ?? ALL));
    $("topics")?.scrollIntoView();
    select.focus();
  });
}
