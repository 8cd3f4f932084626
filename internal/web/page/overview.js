// Loads the overview, which has the verdict and the batches of one moment. The server decides all that it says.
import { clearBatches, listQuery, setList, startBatches } from "./batch_list.js";
import { request } from "./dom.js";
import { featuredQuery, forgetChoice, setFeatured, startFeatured } from "./featured.js";
import { setReadings } from "./groups.js";
import { forgetFinal, setVerdict, startVerdict, verdictQuery } from "./verdict.js";

let asked = 0; // counts the requests
let oldestWanted = 0; // a response to an earlier request is outdated
let refreshSoon = () => {};

export async function refreshOverview() {
  const number = ++asked;
  const query = { ...verdictQuery(), ...listQuery(), ...featuredQuery() };
  const parameters = new URLSearchParams(Object.entries(query).map(([name, value]) => [name, `${value}`]));
  const overview = await request("GET", `/overview?${parameters}`);
  if (number < oldestWanted) return;
  oldestWanted = number;
  setVerdict(overview);
  setReadings(overview.groups);
  setFeatured(overview);
  if (setList(overview.list, query) && !document.hidden) refreshSoon();
}

/** reload loads the overview after the user has chosen something else. If that fails, the next refresh shows why. */
function reload() {
  oldestWanted = asked + 1;
  return refreshOverview().catch(() => refreshSoon());
}

/** clearOverview forgets the batches and the user's choices about them, after a reset of the broker. */
export function clearOverview() {
  oldestWanted = asked + 1;
  clearBatches();
  forgetChoice();
  forgetFinal();
}

/** @param {() => void} schedule schedules a refresh of the page */
export function startOverview(schedule) {
  refreshSoon = schedule;
  startVerdict(reload);
  startBatches(reload);
  startFeatured(reload);
}
