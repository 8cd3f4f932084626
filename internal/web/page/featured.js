// The batch that the first screen draws: the newest retry, gap or fenced batch, unless the user has chosen one.
// Without such a batch, two examples explain the page.
import { picture } from "./batch_picture.js";
import { $, button, details, el, onAction, onRedraw, patch } from "./dom.js";

/** @typedef {{key: string, title: string, picture: object, folded?: boolean}} Featured */
/** @typedef {{featured?: Featured, examples: {title: string, picture: object}[], topics: object[]}} Overview */

/** @type {Overview | undefined} */
let overview;
/** the key of the batch that the user has chosen, or "" */
let chosen = "";
let reload = () => {};

/** @param {Featured} shown */
function featured(shown) {
  const isKept = shown.key === chosen;
  if (shown.folded) return details("featured", {}, el("h2", {}, shown.title), () => picture(shown.picture));
  return [
    el("div", { class: "bar" }, el("h2", {}, shown.title), isKept ? button("Follow the newest", "follow-batches") : button("Keep this one", "keep-batch", { batch: shown.key })),
    el("p", { class: "hint" }, isKept ? "This is the batch that you have chosen:" : "This is the newest retry, gap or fenced batch:"),
    picture(shown.picture),
  ];
}

/**
 * examples shows why idempotence helps. They are closed once there are topics, which have their own pictures.
 * @param {Overview} o
 */
const examples = (o) => details("examples", { atFirst: o.topics.length === 0 }, el("h2", {}, "What happens if a response is lost?"), () =>
  el("div", { class: "pair" }, o.examples.map((e) => el("div", {}, el("h3", {}, e.title), picture(e.picture)))));

function draw() {
  if (overview) patch($("example"), overview.featured ? featured(overview.featured) : examples(overview));
}

/** @param {Overview} next */
export function setFeatured(next) {
  overview = next;
  draw();
}

export const featuredQuery = () => (chosen ? { feature: chosen } : {});

/** @param {string} key */
function choose(key) {
  chosen = key;
  reload();
}

/**
 * toggleChoice keeps a retry, gap or fenced batch on the first screen while it is open in the list.
 * @param {string} key
 * @param {boolean} isOpen
 */
export function toggleChoice(key, isOpen) {
  if (isOpen) choose(key);
  else if (key === chosen) choose("");
}

export function forgetChoice() { chosen = ""; }

/** @param {() => void} load loads the overview with the user's new choice */
export function startFeatured(load) {
  reload = load;
  onRedraw(draw);
  onAction("keep-batch", (/** @type {{batch: string}} */ { batch }) => choose(batch));
  onAction("follow-batches", () => choose(""));
}
