seed: 18446744073709551615
topics:
  - orders
  - orders.eu:10000
  - {name: audit, records: 0, configs: {cleanup.policy: compact, preallocate: true}}
expect: nothing
identity: header=id
unknown-producer: accept
faults:
  - throttle 100ms after produce
  - error 6 before produce
