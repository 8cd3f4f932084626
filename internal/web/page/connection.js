// The connection to the server: the stream of events, and the banner that says why the page is not up to date.
import { $, onRedraw, parse, patch, redraw, request } from "./dom.js";

/** @typedef {"connecting" | "live" | "paused" | "gone"} State */
/** @typedef {{number: number, time: string}} StoredEvent */
/** @typedef {{kafka: string[], seed: number | string, version: string, decodes?: boolean}} Health */
/**
 * @typedef {object} Listener
 * @property {(health: Health) => Promise<void>} connected loads the state of the server, which may be another one than before
 * @property {() => void} cleared is called when the events so far are no longer valid
 * @property {(e: StoredEvent) => void} event
 */

const RETRY_INTERVAL = 1000; // ms, while the server does not respond
const CHECK_INTERVAL = 2000; // ms between two checks that the server responds
const RESPONSE_TIMEOUT = 4000; // ms; a server that is suspended keeps its connections open

/** @type {State} */
let state = "connecting";
let failure = ""; // why the last refresh has failed
let connection = new AbortController();
/** @type {StoredEvent | undefined} */
let newest;
/** @type {Listener} */
let listener;

export const isLive = () => state === "live";

function draw() {
  const isGone = state === "gone";
  document.body.classList.toggle("gone", isGone || failure !== "");
  document.body.dataset.live = `${isLive()}`;
  if (isGone) patch($("gone"), "The broker does not respond. This is its last state. The page tries again every second.");
  else patch($("gone"), failure && `The page is not up to date: ${failure}`);
  if (isGone) document.title = "⚠ Disconnected – Fencepost";
  else if (state === "paused") document.title = "Paused – Fencepost"; // the tab must not show an old verdict
}

/** @param {State} next */
function setState(next) {
  state = next;
  if (isLive()) redraw(); // also restores the title
  else draw();
}

/** @param {string} why "" if the refresh has succeeded */
export function setFailure(why) {
  failure = why;
  draw();
}

/** @returns {Promise<Health>} */
const loadHealth = () => request("GET", "/healthz", undefined, AbortSignal.timeout(RESPONSE_TIMEOUT));

/**
 * isStored reports whether the server still has an event. After a reset or a restart, another event may have its number.
 * @param {StoredEvent} e
 */
async function isStored(e) {
  /** @type {StoredEvent[]} */
  const [first] = await request("GET", `/events?follow=false&since=${e.number - 1}`) ?? [];
  return first?.number === e.number && first.time === e.time;
}

function clear() {
  newest = undefined;
  listener.cleared();
}

/** @param {AbortSignal} signal ends the connection */
function follow(signal) {
  const source = new EventSource(`/events?since=${newest?.number ?? 0}&limit=1`); // an event only starts a refresh
  signal.addEventListener("abort", () => source.close());
  source.onopen = () => setState("live");
  source.onerror = () => retry(signal); // the browser's own retry would continue with the old server's numbers
  for (const kind of ["batch", "request"]) {
    source.addEventListener(kind, (m) => {
      const e = parse(m.data);
      newest = e;
      listener.event(e);
    });
  }
  source.addEventListener("reset", clear);
}

/**
 * later calls a function after a delay, unless the connection has ended by then.
 * @param {AbortSignal} signal
 * @param {number} delay
 * @param {() => void} call
 */
function later(signal, delay, call) {
  setTimeout(() => signal.aborted || call(), delay);
}

/** @param {AbortSignal} signal */
function watch(signal) {
  later(signal, CHECK_INTERVAL, () => loadHealth().then(() => watch(signal), () => retry(signal)));
}

// renew ends the connection, and returns the signal that ends the next one.
function renew() {
  connection.abort();
  connection = new AbortController();
  return connection.signal;
}

/** @param {AbortSignal} signal of the connection that has failed */
function retry(signal) {
  if (signal.aborted) return;
  setState("gone");
  later(renew(), RETRY_INTERVAL, connect);
}

async function connect() {
  const signal = renew();
  if (document.hidden) { // a browser opens only six connections to a server, for all tabs together
    setState("paused");
    return;
  }
  try {
    const health = await loadHealth();
    watch(signal);
    const canResume = newest !== undefined && await isStored(newest);
    if (signal.aborted) return;
    if (!canResume) clear();
    await listener.connected(health);
    if (!signal.aborted) follow(signal);
  } catch {
    retry(signal);
  }
}

/**
 * startConnection follows the server while the page is visible. Call it last, because it may replace the title that others draw.
 * @param {Listener} l
 */
export function startConnection(l) {
  listener = l;
  onRedraw(draw);
  document.addEventListener("visibilitychange", connect);
  connect();
}
