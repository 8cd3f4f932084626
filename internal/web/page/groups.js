// The consumer groups: their members, how far they have come, and what they have read again or skipped.
import { partitionOf } from "./batch.js";
import { $, button, details, el, number, onRedraw, patch, plural, request, table } from "./dom.js";

/** @typedef {{id: string, client_id: string, instance_id?: string, partitions: Record<string, number[]> | null}} Member */
/** @typedef {{topic: string, partition: number, committed: number, lag: number, position: number}} Partition */
/** @typedef {{group: string, state: string, type?: string, partitions: Partition[] | null, members?: Member[]}} Group */
/** @typedef {{group: string, topic: string, consumed: number, read_again: number, why?: string, skipped: number, share?: boolean, rejected?: number}} Reading of the verdict */
/** @typedef {{isStopped: boolean, leaderless: number}} Availability whether all brokers are down, and how many partitions have no leader */

const OPEN_GROUPS = 2; // with more groups, their members are closed at first
const MAX_PARTITIONS = 500; // shown of each group

/** @type {Group[]} */
let groups = [];
/** @type {Reading[]} */
let readings = [];
/** @type {Availability} */
let availability = { isStopped: false, leaderless: 0 };
let failure = ""; // why the groups could not be loaded

/** @param {Reading} r */
function reading(r) {
  const [left, how] = r.share ? [r.rejected ?? 0, "rejected"] : [r.skipped, "skipped"];
  return el("p", { class: "reading" }, `Consumed ${plural(r.consumed, "record")} of ${r.topic}`,
    r.read_again === 0 && left === 0 ? `, none again, none ${how}` : ": ",
    r.read_again > 0 && [el("span", { class: "tag warn" }, `${number(r.read_again)} read again`), r.why && ` ${r.why}`, left > 0 && ", "],
    left > 0 && el("span", { class: "tag warn" }, `${number(left)} ${how}`));
}

/** @param {Member} m */
function member(m) {
  const assigned = Object.entries(m.partitions ?? {}).filter(([, numbers]) => numbers.length > 0);
  return { key: m.id, cells: [
    [el("div", {}, m.client_id), m.instance_id && el("div", {}, `static: ${m.instance_id}`), el("small", {}, m.id)],
    assigned.length === 0 ? el("small", {}, "none") : assigned.map(([topic, numbers]) => el("div", {}, `${topic}: ${numbers.toSorted((a, b) => a - b).join(", ")}`)),
  ] };
}

/** @param {Partition} p */
const partition = (p) => ({ key: partitionOf(p), cells: [
  button(partitionOf(p), "show-topic", { topic: p.topic, partition: p.partition }, { class: "link", "aria-label": `Read records of ${partitionOf(p)}` }),
  p.committed < 0 ? el("small", {}, "none") : `${p.committed}`, p.position < 0 ? el("small", {}, "unknown") : `${p.position}`, number(p.lag),
] });

/** @param {Partition[]} partitions */
function lag(partitions) {
  const total = partitions.reduce((sum, p) => sum + p.lag, 0);
  return partitions.length > 0 && [" ", el("span", { class: `tag ${total === 0 ? "good" : "retry"}` }, `total lag ${number(total)}`)];
}

/** @param {Group} g */
function item(g) {
  const [members, partitions] = [g.members ?? [], g.partitions ?? []];
  const read = readings.filter((r) => r.group === g.group);
  return el("li", { "data-key": g.group },
    el("p", {}, el("b", {}, g.group), " ", el("small", {}, g.state, g.type && `, a ${g.type} group`), lag(partitions)),
    g.state === "Stable" && !availability.isStopped && button("Rebalance", "broker", { path: `/rebalance?${new URLSearchParams({ group: g.group })}` }, { "aria-label": `Rebalance ${g.group}` }),
    el("div", { class: "group" },
      read.map(reading),
      members.length === 0 ? el("p", { class: "hint" }, "No members.") : details(`members ${g.group}`, { atFirst: groups.length <= OPEN_GROUPS }, plural(members.length, "member"),
        () => table(`Members of ${g.group}`, ["Member", "Partitions"], members.map(member))),
      partitions.length > 0 && details(`offsets ${g.group}`, {}, `Offsets of ${plural(partitions.length, "partition")}`, () => [
        table(`Offsets of ${g.group}`, ["Partition", "Committed", "Position", "Lag"], partitions.slice(0, MAX_PARTITIONS).map(partition)),
        partitions.length > MAX_PARTITIONS && el("p", { class: "hint" }, `and ${number(partitions.length - MAX_PARTITIONS)} more`),
        el("p", { class: "hint" }, "The position is that of the last Fetch. The lag counts the records that the group has still to commit, without transaction markers and aborted records."),
      ])));
}

// warning says why the groups do not move, or returns "".
function warning() {
  const shown = groups.length > 0 ? " This is their last known state." : "";
  if (availability.isStopped) return `No broker is running, so groups cannot consume or commit.${shown}`;
  if (failure) return `The groups are not up to date: ${failure}.${shown}`;
  if (availability.leaderless === 0 || groups.length === 0) return "";
  return `Groups cannot consume ${plural(availability.leaderless, "partition")} without a leader. The lag there is unknown.`;
}

function draw() {
  const unlisted = new Set(readings.map((r) => r.group)); // such as deleted ones
  for (const g of groups) unlisted.delete(g.group);
  const all = [...groups, ...[...unlisted].map((group) => ({ group, state: "", partitions: [] }))];
  patch($("groups"), all.map(item), all.length === 0 && warning() === "" && el("li", { class: "hint" }, "None."));
  patch($("groups-warning"), warning());
}

let loading = false;

// refreshGroups loads the consumer groups. Nothing waits for it, because it takes long while a coordinator is down.
export async function refreshGroups() {
  if (loading || availability.isStopped) return;
  loading = true;
  try {
    groups = await request("GET", "/groups");
    failure = "";
  } catch (e) {
    failure = /** @type {{error: string}} */ (e).error;
  }
  loading = false;
  draw();
}

/** @param {Availability} now */
export function setAvailability(now) {
  const hasStarted = availability.isStopped && !now.isStopped;
  availability = now;
  draw();
  if (hasStarted) refreshGroups();
}

/** @param {Reading[]} all */
export function setReadings(all) {
  readings = all;
  draw();
}

export const startGroups = () => onRedraw(draw);
