// The page shows the verdict, the fault rules, the batches, the brokers, the groups and the topics. It uses only the HTTP API, see openapi.yaml.
import { addEvent, addMissed, clearBatches, startBatches } from "./batch_list.js";
import { refreshBrokers, startBrokers } from "./brokers.js";
import { refreshCommand } from "./command.js";
import { $, button, el, onChange, onRedraw, parse, patch, redraw, request } from "./dom.js";
import { explain } from "./examples.js";
import { refreshRules, startFaults } from "./faults.js";
import { featured, forgetChoice, startFeatured } from "./featured.js";
import { refreshGroups, startGroups } from "./groups.js";
import { forgetRecords, refreshPartition } from "./partition.js";
import { refreshRecords, showChosen, startRecords } from "./records.js";
import { refreshTopics, startTopics } from "./topics.js";
import { eventArrived, hasFindings, hasTopics, refreshVerdict, startVerdict } from "./verdict.js";

const REFRESH_DELAY = 400; // ms from an event to the next refresh, and between two refreshes at least twice as long as one takes
const REFRESH_INTERVAL = 5000; // ms without events
const RETRY_INTERVAL = 1000; // ms, while the server does not respond

const drawExample = () => patch($("example"), featured(hasFindings()) ?? explain(hasTopics()));

// clear forgets all events, after a reset of the broker.
function clear() {
  clearBatches();
  forgetChoice();
  forgetRecords();
}

let refreshTimer = 0;
let refreshing = false;
let refreshAgain = false;

// refresh loads everything but the events. It never runs twice at a time.
async function refresh() {
  if (refreshing) { refreshAgain = true; return; }
  refreshing = true;
  const began = performance.now();
  try {
    await Promise.all([refreshVerdict(), refreshRules(), refreshBrokers(), refreshTopics(), refreshCommand()]);
    drawExample();
    await Promise.all([refreshRecords(), refreshPartition()]);
  } catch {
    // The event stream notices that the server is gone.
  } finally {
    refreshing = false;
    if (refreshAgain) { refreshAgain = false; scheduleRefresh(2 * (performance.now() - began)); }
  }
}

function scheduleRefresh(delay = 0) {
  refreshTimer ||= setTimeout(() => { refreshTimer = 0; refresh(); }, Math.max(REFRESH_DELAY, delay));
}

// connect loads the state of the server, which may be another one than before, and then follows its events.
async function connect() {
  try {
    const health = await request("GET", "/healthz");
    patch($("kafka"), health.kafka.join(" ") || "no address");
    patch($("copy-kafka"), button("Copy", "copy", { text: health.kafka.join(",") }, { "aria-label": "Copy the address for Kafka clients" }));
    patch($("seed"), `${health.seed}`);
    patch($("version"), health.version);
    $("can-decode")?.toggleAttribute("hidden", !health.decodes);
  } catch {
    setGone(true);
    setTimeout(connect, RETRY_INTERVAL);
    return;
  }
  clear();
  await refresh();
  refreshGroups();
  const source = new EventSource("/events?since=0");
  source.onopen = () => setGone(false);
  source.onerror = () => {
    source.close(); // it would continue with the old server's numbers
    setGone(true);
    setTimeout(connect, RETRY_INTERVAL);
  };
  for (const kind of ["batch", "request"]) {
    source.addEventListener(kind, (m) => {
      const e = parse(m.data);
      addEvent(e);
      eventArrived(e);
      scheduleRefresh();
    });
  }
  source.addEventListener("missed", (m) => addMissed(parse(m.data).missed));
  source.addEventListener("reset", () => { clear(); scheduleRefresh(); });
}

// setGone shows or hides the banner that the server does not respond. Below it, the page shows the last known state.
function setGone(gone) {
  document.body.classList.toggle("gone", gone);
  document.body.dataset.live = `${!gone}`;
  patch($("gone"), gone && "The broker does not respond. This is its last state. The page tries again every second.");
  if (gone) document.title = "⚠ Disconnected – Fencepost";
  else redraw();
}

startVerdict();
startFaults();
startBatches();
startFeatured();
startTopics(() => { showChosen(); refreshPartition().catch(() => {}); });
startRecords();
startGroups();
startBrokers();
onRedraw(drawExample);
onChange("reset", async () => {
  if (!confirm("Delete all events and counters? Topics, records and fault rules stay.")) return;
  await request("POST", "/reset").catch(() => {});
  clear();
  scheduleRefresh();
});
connect();
setInterval(() => { // the counters of rules and the groups change without events
  if (document.hidden || document.body.classList.contains("gone")) return;
  refresh();
  refreshGroups();
}, REFRESH_INTERVAL);
