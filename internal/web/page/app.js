// The page shows the verdict, the fault rules, the batches, the brokers, the groups and the topics. It uses only the HTTP API, see openapi.yaml.
import { firstTopic } from "./batch_list.js";
import { refreshBrokers, startBrokers } from "./brokers.js";
import { refreshCommand } from "./command.js";
import { isLive, setFailure, startConnection } from "./connection.js";
import { $, button, keepClosed, onChange, patch, request } from "./dom.js";
import { refreshRules, startFaults } from "./faults.js";
import { refreshGroups, startGroups } from "./groups.js";
import { clearOverview, refreshOverview, startOverview } from "./overview.js";
import { forgetRecords, refreshPartition } from "./partition.js";
import { refreshRecords, showChosen, startRecords } from "./records.js";
import { refreshTopics, startTopics } from "./topics.js";
import { eventArrived } from "./verdict.js";

const REFRESH_DELAY = 400; // ms from an event to the next refresh, and between two refreshes at least twice as long as one takes
const REFRESH_INTERVAL = 5000; // ms without events

// clear forgets all events, after a reset of the broker.
function clear() {
  clearOverview();
  forgetRecords();
  scheduleRefresh();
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
    await Promise.all([refreshOverview().then(() => refreshTopics(firstTopic)), refreshRules(), refreshBrokers(), refreshCommand()]); // the first batch chooses the topic
    setFailure("");
    await Promise.all([refreshRecords(), refreshPartition().catch(() => {})]); // its topic may just have been deleted
  } catch (e) {
    setFailure(e.error ?? `${e}`);
  } finally {
    refreshing = false;
    if (refreshAgain) { refreshAgain = false; scheduleRefresh(2 * (performance.now() - began)); }
  }
}

function scheduleRefresh(delay = 0) {
  refreshTimer ||= setTimeout(() => { refreshTimer = 0; refresh(); }, Math.max(REFRESH_DELAY, delay));
}

async function refreshWithGroups() {
  await refresh();
  refreshGroups();
}

function connected(health) {
  patch($("kafka"), health.kafka.join(" ") || "no address");
  patch($("copy-kafka"), button("Copy", "copy", { text: health.kafka.join(",") }, { "aria-label": "Copy the address for Kafka clients" }));
  patch($("seed"), `${health.seed}`);
  patch($("version"), health.version);
  $("can-decode")?.toggleAttribute("hidden", !health.decodes);
  return refreshWithGroups();
}

function event(e) {
  eventArrived(e);
  scheduleRefresh();
  if (e.kind === "batch") keepClosed("examples"); // otherwise the page would jump at each reset of a test suite
}

startOverview(scheduleRefresh);
startFaults(scheduleRefresh);
startTopics(() => { showChosen(); refreshPartition().catch(() => {}); });
startRecords();
startGroups();
startBrokers();
onChange("reset", async () => {
  if (!confirm("Begin a new verdict? That deletes all events and counters. Topics, records and fault rules stay.")) return;
  await request("POST", "/reset").catch((e) => setFailure(e.error)); // the stream reports the reset, to all tabs
});
startConnection({ connected, cleared: clear, event });
setInterval(() => isLive() && refreshWithGroups(), REFRESH_INTERVAL); // the counters of rules and the groups change without events
