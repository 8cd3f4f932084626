kafka-version: 3.9
partitioner: crc32
registry: true
group-config: [share.auto.offset.reset=earliest, "billing:share.isolation.level=read_committed"]
faults:
  - pause 2s after fetch
sweep:
  command: [./billing]
  input: orders=orders.json
  input-format: rpk
  schema: [orders=order.avsc, "invoices=shop.proto:Invoice"]
  key-schema: orders=long
  dependency: ["DATABASE_URL=postgres://localhost/billing", "PAYMENTS=stub:payments.json"]
  calls: POST /charges
  calls-key: X-Request-Id
  teardown: ./stop-cache {run}
  signal: docker kill --signal {signal} billing-{run}-{instance}
  env: ["BROKERS={brokers}", REGION=north]
  template: billing.toml
  listen: 127.0.0.1:9092
  instances: 2
  wait: 10s
  ordered: true
  expect: [invoices=at-least-once, ledger=exactly-once]
  forbid: teardown
  fail-fast: true
