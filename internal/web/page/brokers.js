// The brokers, which can be stopped, crashed and started, and the consumer groups.
import { partitionOf } from "./batch.js";
import { $, button, details, el, onAction, onRedraw, patch, plural, request, table } from "./dom.js";
import { setPartitions } from "./partition.js";

const MAX_PARTITIONS = 20; // shown of each group

let cluster = { brokers: [], partitions: [] };

// brokerFlags returns the flags of the command that starts so many brokers.
export const brokerFlags = () => (cluster.brokers.length > 1 ? ["--brokers", `${cluster.brokers.length}`] : []);

function draw() {
  patch($("brokers"), cluster.brokers.map((b) => el("li", { "data-key": `${b.id}` },
    el("p", {}, el("b", {}, `Broker ${b.id}`), " ", el("code", {}, b.addresses.join(" ")), " ",
      b.running ? el("small", {}, `leads ${plural(cluster.partitions.filter((p) => p.leader === b.id).length, "partition")}`) : el("span", { class: "tag warn" }, "down")),
    (b.running ? ["Stop", "Crash"] : ["Start"]).map((label) =>
      button(label, "broker", { path: `/brokers/${b.id}/${label.toLowerCase()}` }, { "aria-label": `${label} broker ${b.id}` })))));
  patch($("partitions"), cluster.partitions.length > 0 && details("partitions", {}, "Leaders and replicas", () =>
    table("Leaders and replicas", ["Partition", "Leader", "Replicas", "In sync"], cluster.partitions.map((p) => ({
      key: partitionOf(p), cells: [partitionOf(p), p.leader < 0 ? el("span", { class: "tag warn" }, "none") : `${p.leader}`, p.replicas.join(", "), p.isr.join(", ")],
    })))));
}

function setCluster(c) {
  cluster = { ...c, partitions: c.partitions.filter((p) => !p.topic.startsWith("__")) }; // without internal topics
  setPartitions(cluster.partitions);
  draw();
}

export const refreshBrokers = async () => setCluster(await request("GET", "/brokers"));

// refreshGroups loads the consumer groups.
export async function refreshGroups() {
  const groups = await request("GET", "/groups");
  patch($("groups"), groups.map((g) => el("li", { "data-key": g.group },
    el("p", {}, el("b", {}, g.group), " ", el("small", {}, g.state)),
    g.state === "Stable" && button("Rebalance", "broker", { path: `/rebalance?${new URLSearchParams({ group: g.group })}` }, { "aria-label": `Rebalance ${g.group}` }),
    el("ul", {}, g.partitions.slice(0, MAX_PARTITIONS).map((p) => el("li", {}, `${p.topic}-${p.partition}: `,
      p.lag === 0 ? "has read everything" : `${plural(p.lag, "record")} behind`, p.committed < 0 ? " (no commit)" : ` (offset ${p.committed})`)),
    g.partitions.length > MAX_PARTITIONS && el("li", {}, `and ${g.partitions.length - MAX_PARTITIONS} more partitions`)))),
  groups.length === 0 && el("li", { class: "hint" }, "None."));
}

async function control(path) {
  try {
    const changed = await request("POST", path);
    if (changed) setCluster(changed); // a rebalance returns nothing
    patch($("broker-error"));
  } catch (e) {
    patch($("broker-error"), e.error);
  }
}

export function startBrokers() {
  onRedraw(draw);
  onAction("broker", ({ path }) => control(path));
  onAction("move-leader", ({ partition }) => control(`/leaders/${encodeURIComponent(partition)}`));
}
