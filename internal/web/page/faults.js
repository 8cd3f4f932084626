// The fault rules: a form that adds one, and the list of active rules.
import { $, button, el, number, onAction, onChange, onSubmit, patch, plural, request } from "./dom.js";

const EXAMPLES = [
  ["Lose every first acknowledgement", "disconnect after produce attempt=1 times=all"],
  ["Lose one acknowledgement, and keep the connection", "drop after produce"],
  ["Lose the third batch before the broker gets it", "disconnect before produce nth=3"],
  ["Store a batch, but report an error", "error REQUEST_TIMED_OUT after produce"],
  ["Delay every tenth acknowledgement", "delay 2s after produce every=10"],
  ["Crash the broker after it stored a batch", "crash 3s after produce"],
];

let rules = [];
let changed = () => {};

// The rules of a suite have no button to remove them, because an unsafe producer would pass without them.
const removable = () => rules.filter((r) => !r.shared);
const pathOf = (id) => `/faults/${encodeURIComponent(id)}`;

function ruleItem(r, i) {
  const same = rules.slice(0, i).some((o) => o.rule === r.rule);
  const id = r.name || r.rule;
  return el("li", { class: r.fired > 0 ? "fired" : "", "data-key": `${id} ${rules.slice(0, i).filter((o) => o.rule === r.rule).length}` },
    el("div", {},
      el("code", {}, r.rule),
      el("p", {}, r.description),
      same && el("p", { class: "near" }, "This rule is there twice. Each of the two fires."),
      r.observer ? el("p", { class: "hint" }, `counted ${number(r.fired)} of ${plural(r.seen, "request")}`, r.closest && `; did you mean ${r.closest}?`)
      : r.fired > 0 ? el("p", { class: "hint" }, `fired ${r.fired === 1 ? "once" : `${number(r.fired)} times`}, matched ${number(r.matched)} of ${plural(r.seen, "request")}`,
        r.no_effect > 0 && `, without effect ${r.no_effect}`, r.held > 0 && `, holds ${r.held}`)
        : el("p", { class: "near" }, "waits for its first match", r.seen > 0 && `: ${r.near_miss}`, r.closest && `; did you mean ${r.closest}?`)),
    r.held > 0 && button("Release", "release-rule", { id }, { "aria-label": `Release ${r.rule}` }),
    r.shared ? el("span", { class: "tag" }, "of the suite") : button("Remove", "remove-rule", { id }, { "aria-label": `Remove ${r.rule}` }));
}

// refreshRules loads the rules and their counters.
export async function refreshRules() {
  rules = await request("GET", "/faults");
  $("clear").hidden = removable().length < 2;
  patch($("rules"), rules.length > 0 ? rules.map(ruleItem) : el("li", { class: "hint" }, "None. All requests and responses arrive."));
}

// change sends a change and returns whether it succeeded.
async function change(method, path, body) {
  try {
    await request(method, path, body);
    clearError();
    return true;
  } catch (e) {
    showError(e);
    return false;
  } finally {
    changed();
    await refreshRules().catch(() => {}); // the banner shows that the server is gone
  }
}

function showError(e) {
  const s = e.syntax;
  $("rule").setAttribute("aria-invalid", "true");
  patch($("error"), el("span", {}, e.error), e.want && el("span", {}, `want ${e.want}`),
    s?.suggestion && button(`Use “${s.suggestion}”`, "edit-rule", { text: corrected(s) }));
  if (s?.word && $("rule").value === s.rule) {
    $("rule").focus();
    $("rule").setSelectionRange(...wordRange(s));
  }
}

function clearError() {
  $("rule").removeAttribute("aria-invalid");
  patch($("error"));
}

// wordRange returns where the wrong word starts and ends, in characters. The server counts bytes.
function wordRange(s) {
  const bytes = new TextEncoder().encode(s.rule);
  const characters = (end) => new TextDecoder().decode(bytes.subarray(0, end)).length;
  return [characters(s.offset), characters(s.offset + new TextEncoder().encode(s.word).length)];
}

function corrected(s) {
  const [start, end] = wordRange(s);
  return s.rule.slice(0, start) + s.suggestion + s.rule.slice(end);
}

// removeRule removes a rule, and moves the focus to the next one.
async function removeRule({ id }, e) {
  const item = e.closest("li");
  const at = [...item.parentNode.children].indexOf(item);
  if (!await change("DELETE", pathOf(id))) return;
  const buttons = $("rules").querySelectorAll("[data-do=remove-rule]");
  (buttons[Math.min(at, buttons.length - 1)] || $("rule")).focus();
}

async function clearRules() {
  const paths = rules.some((r) => r.shared) ? removable().map((r) => pathOf(r.name || r.rule)) : ["/faults"];
  for (const path of paths) if (!await change("DELETE", path)) return;
  $("rule").focus();
}

// startFaults gets the function that schedules a refresh of the page, because the headline depends on the rules.
export function startFaults(schedule) {
  changed = schedule;
  patch($("examples"), EXAMPLES.map(([label, text]) => el("li", {}, button(label, "edit-rule", { text }), " ", el("code", {}, text))));
  onSubmit("add", async () => {
    if (await change("POST", "/faults?beside=true", $("rule").value)) $("rule").value = "";
  });
  $("rule").addEventListener("input", clearError);
  onAction("edit-rule", ({ text }) => { $("rule").value = text; clearError(); $("rule").focus(); });
  onChange("release-rule", ({ id }) => change("POST", `${pathOf(id)}/release`));
  onChange("remove-rule", removeRule);
  onChange("clear-rules", clearRules);
}
