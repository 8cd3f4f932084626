// Functions that all parts of the page use. Text from clients is always inserted as text, never as HTML.

export const $ = (id) => document.getElementById(id);

// el creates an element. It ignores attributes that are undefined or false, and children that are empty or false.
export function el(tag, attributes, ...children) {
  const e = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes || {})) {
    if (value !== undefined && value !== false) e.setAttribute(name, value === true ? "" : value);
  }
  e.append(...present(children));
  return e;
}

const present = (children) => children.flat(Infinity).filter((c) => c !== undefined && c !== null && c !== false && c !== "")
  .map((c) => (typeof c === "string" ? printable(c) : c));

// printable shows the characters that change the direction of text as escapes, because a name with one would reverse the words after it.
export const printable = (text) => text.replace(/\p{Bidi_Control}/gu, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`);

// patch gives an element other children and changes as little as possible. What stays keeps the focus, and screen
// readers do not read it again. The attribute data-key identifies an element that may move.
export function patch(parent, ...children) {
  const next = present(children).map((c) => (typeof c === "string" ? document.createTextNode(c) : c));
  const keys = new Set(next.map(keyOf));
  for (const old of [...parent.children]) if (!keys.has(keyOf(old))) old.remove();
  const keyed = new Map([...parent.children].map((c) => [keyOf(c), c]));
  let at = parent.firstChild;
  for (const n of next) {
    const key = keyOf(n);
    const old = key === undefined ? at : keyed.get(key);
    if (!old || old.nodeName !== n.nodeName || keyOf(old) !== key) {
      parent.insertBefore(n, at);
      continue;
    }
    if (old === at) at = at.nextSibling;
    else parent.insertBefore(old, at);
    if (!old.isEqualNode(n)) update(old, n);
  }
  while (at) {
    const after = at.nextSibling;
    at.remove();
    at = after;
  }
}

const keyOf = (node) => node.dataset?.key;

function update(old, next) {
  if (next.nodeType === Node.TEXT_NODE) {
    old.data = next.data;
    return;
  }
  for (const name of old.getAttributeNames()) if (!next.hasAttribute(name)) old.removeAttribute(name);
  for (const { name, value } of next.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  patch(old, ...next.childNodes);
}

const opened = new Map(); // whether an element of details is open, by its key

export const isOpen = (key, atFirst = false) => opened.get(key) ?? atFirst;

// keepClosed keeps an element of details closed until the user opens it.
export function keepClosed(key) { opened.set(key, isOpen(key)); }

// details creates an element that opens. Its content is created only while it is open.
export function details(key, { atFirst = false, ...attributes }, summary, content) {
  const open = isOpen(key, atFirst);
  return el("details", { ...attributes, "data-details": key, open }, el("summary", {}, summary), open && content());
}

// onRedraw calls draw after the user has opened or closed something.
export const onRedraw = (draw) => document.addEventListener("redraw", draw);
export const redraw = () => document.dispatchEvent(new Event("redraw"));

// table creates a table that scrolls. Each row has a key and cells.
export const table = (label, columns, rows) => el("div", { class: "scroll", tabindex: "0", role: "region", "aria-label": label }, el("table", {},
  el("thead", {}, el("tr", {}, columns.map((name) => el("th", { scope: "col" }, name)))),
  el("tbody", {}, rows.map((r) => el("tr", { "data-key": r.key }, r.cells.map((c) => el("td", {}, c)))))));

const actions = {};

// onAction calls an action when an element with its name in the attribute data-do is clicked. Elements that patch
// keeps would have old listeners.
export function onAction(name, action) { actions[name] = action; }

const busy = new WeakSet(); // the buttons and forms whose change is in flight

// changeOnce calls change, unless the last change of the same button or form is still in flight.
async function changeOnce(e, change) {
  if (busy.has(e)) return;
  busy.add(e);
  try {
    await change();
  } finally {
    busy.delete(e);
  }
}

// The server usually responds between the two clicks of a double click. The second one may even hit another
// button, such as "Remove" of the next rule.
const isRepeatedClick = (event) => event.detail > 1;

// onChange is onAction for a button that changes something on the server. A double click calls change once.
// change returns a promise that settles when the change is done.
export function onChange(name, change) {
  onAction(name, (data, e, event) => isRepeatedClick(event) || changeOnce(e, () => change(data, e)));
}

// onSubmit is onChange for the form with an id.
export function onSubmit(id, change) {
  const form = $(id);
  form.addEventListener("click", (event) => {
    if (isRepeatedClick(event) && event.target.closest("[type=submit]")) event.preventDefault();
  });
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    changeOnce(form, change);
  });
}

document.addEventListener("click", (event) => {
  const e = event.target.closest("[data-do], summary");
  if (e?.dataset.do) actions[e.dataset.do](e.dataset, e, event);
  const key = e?.nodeName === "SUMMARY" ? e.parentNode.dataset.details : undefined;
  if (key === undefined) return;
  event.preventDefault(); // redraw opens it, with its content
  opened.set(key, !e.parentNode.open);
  redraw();
});

export const button = (label, action, data, attributes) =>
  el("button", { type: "button", class: "small", "data-do": action, ...Object.fromEntries(Object.entries(data || {}).map(([k, v]) => [`data-${k}`, v])), ...attributes }, label);

onAction("copy", async ({ text }, e) => {
  try {
    await navigator.clipboard.writeText(text);
  } catch {
    prompt("Copy this text:", text); // browsers allow the clipboard only on loopback addresses and with HTTPS
    return;
  }
  e.dataset.label ||= e.textContent;
  e.textContent = "Copied";
  setTimeout(() => { e.textContent = e.dataset.label; }, 1500);
});

// parse decodes JSON. Integers that are too large for a number stay text.
export function parse(text) {
  return JSON.parse(text, (_, value, context) =>
    typeof value === "number" && Math.abs(value) > Number.MAX_SAFE_INTEGER && context ? context.source : value);
}

// request calls the HTTP API. It throws the error object of the response.
export async function request(method, path, body, signal) {
  let response, text;
  try {
    response = await fetch(path, { method, body, signal, headers: body === undefined ? {} : { "Content-Type": "text/plain" } });
    text = await response.text();
  } catch {
    throw { error: "the server does not respond" };
  }
  if (!response.ok) throw text.startsWith("{") ? parse(text) : { error: `${response.status} ${response.statusText}` };
  return text === "" ? undefined : parse(text);
}

export const number = (n) => n.toLocaleString("en");
export const plural = (n, one, many = `${one}s`) => `${number(n)} ${n === 1 ? one : many}`;
export const range = (first, last) => (first === last ? `${first}` : `${first}–${last}`);
