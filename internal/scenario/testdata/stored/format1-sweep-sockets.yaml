faults:
  - outage 25s after produce nth=2
sweep:
  command: ./billing
  confine: true
  confine-sockets: true
  forbid: [original-changed]
