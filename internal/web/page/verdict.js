// The verdict: a sentence on all topics, and then each topic, those with findings first.
import { attemptsOf } from "./batch.js";
import { $, button, details, el, onAction, onRedraw, patch, plural, redraw, request } from "./dom.js";
import { setReadings } from "./groups.js";
import { recordsOf } from "./partition.js";
import { picture } from "./batch_picture.js";

const FEW_FINDINGS = 3; // shown of each topic at first
const MANY_FINDINGS = 100; // shown on request
const OPEN_TOPICS = 2; // topics with findings that are open at first

const COUNTS = [
  ["records", "record"], ["batches", "batch", "batches"], ["producers", "idempotent producer"],
  ["aborted", "record aborted", "records aborted"],
  ["responses_lost", "response lost", "responses lost"], ["duplicates", "retry recognized", "retries recognized"],
  ["false_errors", "response replaced by an error", "responses replaced by an error"],
  ["not_requested", "batch with acks=0", "batches with acks=0"],
  ["out_of_order", "out of order", "out of order"], ["fenced", "fenced", "fenced"], ["rejected", "rejected", "rejected"],
  ["not_received", "stopped by a fault rule", "stopped by a fault rule"], ["unknown", "unknown outcome"],
];

const counts = (of, names) => COUNTS.filter(([key]) => of[key] > 0 && (!names || names.includes(key)))
  .map(([key, one, many]) => plural(of[key], one, many)).join(", ");

// STATES has the class, the sign and the words for each state.
const STATES = {
  not_exactly_once: ["bad", "✗", "not exactly once"],
  pending: ["waiting", "…", "pending"],
  undecided: ["warn", "?", "undecided"],
  at_least_once: ["good", "✓", "at least once"],
  exactly_once: ["good", "✓", "exactly once"],
};

let verdict = { topics: [] };
const all = new Set(); // topics of which all findings are shown

const doubtsOf = (topics) => topics.flatMap((t) => t.doubts);
const withDoubts = (topics) => (doubtsOf(topics).length > 0 ? `, with ${plural(doubtsOf(topics).length, "doubt")}` : "");

// lookOf returns the entry of STATES for a state. A success with doubts is not green.
const lookOf = (state, topics) => (STATES[state][0] === "good" && doubtsOf(topics).length > 0 ? ["warn", "?", STATES[state][2]] : STATES[state]);

// headline is the verdict in one sentence. It claims no success without the doubts about it.
const headline = (v) => stateOf(v) + (STATES[v.state]?.[0] === "good" ? withDoubts(v.topics) : "");

function stateOf(v) {
  if (v.topics.length === 0) return "Nothing was produced yet";
  const [, sign, words] = lookOf(v.state, v.topics);
  const n = v.topics.filter((t) => t.state === v.state).length;
  if (v.topics.length === 1) return `${sign} ${v.topics[0].topic} is ${words}`;
  if (v.state === "exactly_once") return `${sign} All ${n} topics are exactly once`;
  return `${sign} ${n} of ${v.topics.length} topics ${n === 1 ? "is" : "are"} ${words}`;
}

// KINDS says for each kind of finding what is wrong with a record.
const KINDS = {
  falsely_acknowledged: "acknowledged, but not stored", missing: "missing", skipped: "skipped by a consumer group", duplicated: "stored more than once",
  probably_duplicated: "probably stored more than once", committed_twice: "committed twice", never_committed: "in a transaction without a commit",
  unconfirmed: "stored, but the producer does not know it", commit_unconfirmed: "committed, but the producer does not know it",
  wrong_count: "more or fewer than expected", reordered: "in another order than they were sent",
};

// problems says how many records of the topics have which problem.
const problems = (topics) => Object.keys(KINDS).map((kind) => [kind, topics.reduce((n, t) => n + (t.totals[kind] || 0), 0)])
  .filter(([, n]) => n > 0).map(([kind, n]) => `${plural(n, "record is", "records are")} ${KINDS[kind]}`);

// meaning says what the state means.
function meaning(v) {
  if (doubtsOf(v.topics).length > 0 && v.state !== "pending" && problems(v.topics).length === 0) {
    return "Nothing is proven wrong. A doubt is a question that the requests leave open.";
  }
  switch (v.topics.length > 0 && v.state) {
    case "not_exactly_once": return `${problems(v.topics).join(". ")}.`;
    case "undecided": return `Nothing is proven wrong. ${problems(v.topics).join(". ")}.`;
    case "at_least_once": return `No record is lost. ${problems(v.topics).join(". ")}.`;
    case "pending": return "Nothing is wrong yet. A client may still send records again, because it does not know that they are stored.";
    case "exactly_once": return "Every record is stored once, and its producer knows it.";
  }
  return el("ol", { class: "steps" },
    el("li", {}, "Connect a producer to ", el("code", {}, $("kafka").textContent), ", in any language."),
    el("li", {}, "Add a fault rule that loses an acknowledgement: ", button("Use an example", "edit-rule", { text: "disconnect after produce attempt=1 times=all" })),
    el("li", {}, "Write some records. This page says what became of each."));
}

function pictureOf(topic, f) {
  const events = attemptsOf(topic, f.copies);
  const isVisible = ["missing", "duplicated", "probably_duplicated", "unconfirmed"].includes(f.kind);
  return [
    f.records > events[0].records && el("p", { class: "hint" }, `This is ${events[0].isPartOfBatch ? "" : "the batch of "}the first of these ${f.records} records.`),
    picture(events, { problem: isVisible ? "" : f.text }), recordsOf(events),
  ];
}

// finding describes one finding. Cause and advice are below the last finding that they apply to.
function finding(f, i, shown, topic, first) {
  const differs = (key) => f[key] && f[key] !== shown[i + 1]?.[key];
  const key = `finding ${topic} ${f.kind} ${f.text}`;
  return el("li", { "data-key": key },
    el("p", {}, el("span", { class: "tag bad" }, f.kind.replaceAll("_", " ")), " ", f.text),
    f.copies.length > 0 && details(key, { atFirst: first && i === 0 }, "What happened", () => pictureOf(topic, f)),
    differs("rule") && el("p", { class: "hint" }, "caused by ", el("code", {}, f.rule)),
    differs("advice") && el("p", { class: "hint" }, `to do: ${f.advice}`));
}

function findings(t, first) {
  const isLong = all.has(t.topic);
  const shown = t.findings.slice(0, isLong ? MANY_FINDINGS : FEW_FINDINGS);
  const more = t.findings.length > shown.length;
  return [
    el("ul", { class: "findings" }, shown.map((f, i) => finding(f, i, shown, t.topic, first))),
    more && (isLong ? el("p", { class: "hint" }, "and more: see ", el("a", { href: `/verdict?${new URLSearchParams({ topic: t.topic })}` }, "all as JSON"))
      : button("Show all", "all-findings", { topic: t.topic }, { "aria-label": `Show all findings of ${t.topic}` })),
  ];
}

const doubt = (d) => el("div", { class: "doubt" },
  el("p", {}, el("span", { class: "tag warn" }, "doubt"), " ", d.text), el("p", { class: "hint" }, `decided by ${d.decided_by}`));

// fact is what matters most about a topic, in a few words.
function fact(t) {
  if (t.state !== "pending" && t.findings.length > 0) return problems([t]).join(", ");
  if (t.state === "pending") return `a client may still send ${plural(t.pending, "record")} again`;
  return (counts(t.counts, ["records", "duplicates"]) || "no records") + withDoubts([t]);
}

function topicItem(t, i, topics) {
  const [color, sign, words] = lookOf(t.state, [t]);
  const name = t.topic + (t.deleted ? " (deleted)" : "");
  const key = `topic ${name} ${topics.slice(0, i).filter((o) => o.topic === t.topic).length}`;
  return el("li", { class: `topic ${color}`, "data-key": key },
    details(key, { atFirst: (t.state === "not_exactly_once" || t.state === "undecided" || t.doubts.length > 0) && i < OPEN_TOPICS },
      [el("b", {}, el("span", { "aria-hidden": "true" }, `${sign} `), name, el("span", { class: "unseen" }, ` ${words}:`)), " ", el("span", { class: "fact" }, fact(t))],
      () => [
        el("p", { class: "hint" }, counts(t.counts)),
        t.findings.length > 0 && findings(t, i === 0),
        t.doubts.map(doubt),
        (t.notes || []).map((n) => el("p", { class: "hint" }, n)),
        (t.limits || []).map((l) => el("p", { class: "near" }, l)),
        !t.deleted && button("Read records", "show-topic", { topic: t.topic }, { "aria-label": `Read records of ${t.topic}` }),
      ]));
}

const isPassed = (t) => t.state === "exactly_once" && t.doubts.length === 0;

function draw() {
  const v = verdict;
  const order = Object.keys(STATES);
  const topics = v.topics.toSorted((a, b) => order.indexOf(a.state) - order.indexOf(b.state) || isPassed(a) - isPassed(b));
  const passed = topics.filter(isPassed).length;
  const [color] = v.topics.length > 0 ? lookOf(v.state, v.topics) : [""];
  $("verdict").className = color;
  patch($("headline"), headline(v));
  patch($("meaning"), meaning(v));
  const list = (from, to) => topics.slice(from, to).map((t, i) => topicItem(t, from + i, topics));
  patch($("open-topics"), list(0, topics.length - passed));
  patch($("passed-topics"), list(topics.length - passed));
  patch($("limits"), [
    ...(v.notes || []).map((line) => el("p", { class: "hint" }, line)),
    ...(v.limits || []).map((l) => el("p", { class: "near" }, l)),
  ]);
  $("passed").hidden = passed === 0 || passed === topics.length;
  $("passed").textContent = `${plural(passed, "topic is", "topics are")} exactly once`;
  $("final").hidden = !v.topics.some((t) => t.pending > 0);
  document.title = v.topics.length > 0 ? `${headline(v)} – Fencepost` : "Fencepost";
}

// finalAt is when the user got the final verdict: Infinity until it has arrived, and 0 after the next event.
let finalAt = 0;

export function eventArrived(e) {
  if (new Date(e.time) > finalAt) finalAt = 0;
}

// refreshVerdict loads the verdict. It waits a moment for batches that are being written, because with much traffic the
// verdict would always be pending. Of the findings it loads one more than the page shows, to see whether there are more.
export async function refreshVerdict() {
  const isFinal = finalAt > 0;
  const findings = 1 + (all.size > 0 ? MANY_FINDINGS : FEW_FINDINGS);
  const v = await request("GET", `/verdict?${isFinal ? "final=true" : "wait=500ms"}&findings=${findings}`);
  if (isFinal !== finalAt > 0) return; // the other one was asked for meanwhile
  verdict = v;
  setReadings(v.groups || []);
  draw();
}

export const hasFindings = () => verdict.state === "not_exactly_once";
export const hasTopics = () => verdict.topics.length > 0;

export function startVerdict() {
  onRedraw(draw);
  onAction("all-findings", ({ topic }) => { all.add(topic); refreshVerdict().catch(() => {}); });
  onAction("final", async () => {
    finalAt = Infinity;
    try {
      await refreshVerdict();
      finalAt = Date.now();
    } catch {
      finalAt = 0; // the banner shows that the server is gone
    }
  });
}
