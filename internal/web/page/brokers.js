// The brokers, which can be stopped, crashed and started.
import { partitionOf } from "./batch.js";
import { $, button, details, el, onChange, onRedraw, patch, plural, request, table } from "./dom.js";
import { setAvailability } from "./groups.js";
import { setPartitions } from "./partition.js";

let cluster = { brokers: [], partitions: [] };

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
  setPartitions(c.partitions);
  setAvailability({ isStopped: !c.brokers.some((b) => b.running), leaderless: cluster.partitions.filter((p) => p.leader < 0).length });
  draw();
}

export const refreshBrokers = async () => setCluster(await request("GET", "/brokers"));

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
  onChange("broker", ({ path }) => control(path));
  onChange("move-leader", ({ partition }) => control(`/leaders/${encodeURIComponent(partition)}`));
}
