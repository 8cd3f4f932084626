sweep:
  command: ./producer
  outage: 6m
  forbid: [any-block]
