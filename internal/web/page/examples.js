// Two examples that explain the page before anything was produced: a lost response without and with idempotence.
import { details, el } from "./dom.js";
import { picture } from "./batch_picture.js";

const example = (number, e) => ({
  number, kind: "batch", client: "", connection: 1, topic: "orders", partition: 0, records: 1, attempt: number, crc: 0, rules: [],
  producer_id: -1, epoch: -1, first_sequence: -1, last_sequence: -1, ...e,
});
const lost = { status: "connection_closed", code: 0 };
const acknowledged = { status: "returned", code: 0 };
const numbers = { producer_id: 1000, epoch: 0, first_sequence: 0, last_sequence: 0 };

const PLAIN = [
  example(1, { result: { outcome: "accepted", base_offset: 0 }, response: lost }),
  example(2, { result: { outcome: "accepted", base_offset: 1 }, response: acknowledged }),
];
const IDEMPOTENT = [
  example(1, { ...numbers, result: { outcome: "accepted", base_offset: 0 }, response: lost }),
  example(2, { ...numbers, result: { outcome: "duplicate", base_offset: 0 }, response: acknowledged }),
];

// explain shows why idempotence helps. The examples are closed once there are topics, which have their own pictures.
export function explain(hasTopics) {
  return details("examples", { atFirst: !hasTopics }, el("h2", {}, "What happens if a response is lost?"), () =>
    el("div", { class: "pair" },
      el("div", {}, el("h3", {}, "Example: a producer without idempotence"), picture(PLAIN, { known: PLAIN })),
      el("div", {}, el("h3", {}, "Example: an idempotent producer"), picture(IDEMPOTENT, { known: IDEMPOTENT }))));
}
