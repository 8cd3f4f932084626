// Checks a registry client for Node against the registry and against Fencepost's own encoding. See ./test for the flags.
const assert = require("node:assert/strict");
const { readFileSync } = require("node:fs");
const { SchemaRegistry, SchemaType } = require("@kafkajs/confluent-schema-registry");

const registry = () => new SchemaRegistry({ host: process.env.SCHEMA_REGISTRY_URL }, { [SchemaType.PROTOBUF]: { messageName: "Money" } });
const http = async (path, body) => (await fetch(process.env.FENCEPOST_HTTP + path, body && { method: "POST", body: JSON.stringify(body) })).json();
const plain = (value) => JSON.parse(JSON.stringify(value));

async function check(topic, type, file, value, decoded) {
  const { id } = await registry().register({ type, schema: readFileSync(file, "utf8") }, { subject: `${topic}-value` });
  const bytes = await registry().encode(id, value);
  assert.deepEqual(plain(await registry().decode(bytes)), decoded);
  await http(`/records/${topic}`, [{ value: { base64: bytes.toString("base64") } }]);
  assert.deepEqual(JSON.parse((await http(`/records/${topic}?decode=true`))[0].value), decoded);
}

async function main() {
  const invoice = { order_id: "o-1", cents: 499 };
  await check("avro", SchemaType.AVRO, "../../examples/avro/invoice.avsc", invoice, invoice);
  await check("json", SchemaType.JSON, "payment.json", { id: "p-1" }, { id: "p-1" });
  await check("proto", SchemaType.PROTOBUF, "proto/common/money.proto", { cents: 499, currency: 1 }, { cents: "499", currency: "USD" });
  console.log("the serializers work");
}

main();
