---
topics:
  - {name: orders, configs: &large {max.message.bytes: 2000000}}
  - {name: audit, configs: *large}
faults:
identity: value
