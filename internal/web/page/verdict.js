// The verdict: a sentence on all topics, and then each topic, those with findings first.
import { picture, tag } from "./batch_picture.js";
import { $, button, details, el, onAction, onRedraw, patch } from "./dom.js";
import { recordsOf } from "./partition.js";

const FEW_FINDINGS = 3; // shown of each topic at first
const MANY_FINDINGS = 100; // shown on request
const OPEN_TOPICS = 2; // topics with findings that are open at first

let overview;
let finalAt = 0; // when the user got the final verdict: Infinity until it has arrived, and 0 after the next event
const all = new Set(); // topics of which all findings are shown

const firstSteps = () => el("ol", { class: "steps" },
  el("li", {}, "Connect a producer to ", el("code", {}, $("kafka").textContent), ", in any language."),
  el("li", {}, "Add a fault rule that loses an acknowledgement: ", button("Use an example", "edit-rule", { text: "disconnect after produce attempt=1 times=all" })),
  el("li", {}, "Write some records. This page says what became of each."));

// finding describes one finding. Cause and advice are below the last finding that they apply to, unless the box under the headline has the advice.
function finding(f, i, shown, { verdict: t, pictures, look }, first) {
  const differs = (key) => f[key] && f[key] !== shown[i + 1]?.[key];
  const key = `finding ${t.topic} ${f.kind} ${f.text}`;
  return el("li", { "data-key": key },
    el("p", {}, tag({ look: look === "bad" ? "bad" : "warn", text: f.kind.replaceAll("_", " ") }), " ", f.text),
    pictures[i] && details(key, { atFirst: first && i === 0 }, "What happened", () => [picture(pictures[i]), !t.deleted && recordsOf(pictures[i].copies)]),
    differs("rule") && el("p", { class: "hint" }, "caused by ", el("code", {}, f.rule)),
    differs("advice") && !overview.todo.some((item) => item.text === f.advice) && el("p", { class: "hint" }, `to do: ${f.advice}`));
}

function findings(topic, first) {
  const t = topic.verdict;
  const isLong = all.has(t.topic);
  const shown = t.findings.slice(0, isLong ? MANY_FINDINGS : FEW_FINDINGS);
  const more = t.findings.length > shown.length;
  return [
    el("ul", { class: "findings" }, shown.map((f, i) => finding(f, i, shown, topic, first))),
    more && (isLong ? el("p", { class: "hint" }, "and more: see ", el("a", { href: `/verdict?${new URLSearchParams({ topic: t.topic })}` }, "all as JSON"))
      : button("Show all", "all-findings", { topic: t.topic }, { "aria-label": `Show all findings of ${t.topic}` })),
    t.decided_by && el("p", { class: "hint" }, `decided by ${t.decided_by}`),
  ];
}

const doubt = (d) => el("div", { class: "doubt" },
  el("p", {}, el("span", { class: "tag warn" }, "doubt"), " ", d.text), el("p", { class: "hint" }, `decided by ${d.decided_by}`));

const task = (t) => el("li", {}, tag(t.label), el("div", {}, el("p", {}, t.text), t.about && el("p", { class: "hint" }, t.about)));

function topicItem(topic, i, topics) {
  const t = topic.verdict;
  const name = t.topic + (t.deleted ? " (deleted)" : "");
  const key = `topic ${name} ${topics.slice(0, i).filter((o) => o.verdict.topic === t.topic).length}`;
  return el("li", { class: `topic ${topic.look}`, "data-key": key },
    details(key, { atFirst: t.findings.length + t.doubts.length > 0 && topic.look !== "good" && i < OPEN_TOPICS },
      [el("b", {}, el("span", { "aria-hidden": "true" }, `${topic.sign} `), name), " ", el("span", { class: "fact" }, topic.headline),
        topic.problems && el("span", { class: "fact" }, `: ${topic.problems}`)],
      () => [
        topic.counts && el("p", { class: "hint counts" }, topic.counts),
        t.findings.length > 0 && findings(topic, i === 0),
        t.doubts.map(doubt),
        (t.notes || []).map((n) => el("p", { class: "hint" }, n)),
        (t.limits || []).map((l) => el("p", { class: "near" }, l)),
        !t.deleted && button("Read records", "show-topic", { topic: t.topic }, { "aria-label": `Read records of ${t.topic}` }),
      ]));
}

function draw() {
  if (!overview) return;
  const { headline, meaning, topics } = overview;
  const items = topics.map(topicItem);
  const open = topics.filter((t) => !t.passed).length; // they come first
  $("verdict").className = headline.look;
  patch($("headline"), headline.text);
  patch($("meaning"), meaning || firstSteps());
  patch($("todo"), overview.todo.map(task));
  patch($("suite"), overview.suite);
  patch($("open-topics"), items.slice(0, open));
  patch($("passed-topics"), items.slice(open));
  patch($("limits"), overview.notes.map((line) => el("p", { class: "hint" }, line)), overview.limits.map((l) => el("p", { class: "near" }, l)));
  $("passed").hidden = open === 0 || overview.passed === "";
  $("passed").textContent = overview.passed;
  $("final").hidden = !overview.open;
  $("is-final").hidden = finalAt === 0;
  document.title = topics.length > 0 ? `${headline.text} – Fencepost` : "Fencepost";
}

export function setVerdict(next) {
  overview = next;
  draw();
}

export function forgetFinal() { finalAt = 0; }

export function eventArrived(e) {
  if (new Date(e.time) > finalAt) forgetFinal();
}

// verdictQuery returns the parameters of the overview that choose the verdict. It waits a moment for batches that are being written,
// because with much traffic the verdict would always be pending. It has one finding more than the page shows, to see whether there are more.
export const verdictQuery = () => ({ ...(finalAt > 0 ? { final: true } : { wait: "500ms" }), findings: 1 + (all.size > 0 ? MANY_FINDINGS : FEW_FINDINGS) });

// startVerdict gets the function that loads the overview with the user's new choice.
export function startVerdict(load) {
  onRedraw(draw);
  onAction("all-findings", ({ topic }) => { all.add(topic); load(); });
  onAction("not-final", () => { forgetFinal(); load(); });
  onAction("final", async () => {
    finalAt = Infinity;
    draw();
    await load();
    if (finalAt > 0) finalAt = Date.now();
  });
}
