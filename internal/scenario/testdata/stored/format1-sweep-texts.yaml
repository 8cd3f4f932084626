sweep:
  command: npm start -- --port {port}
  input: orders=orders.jsonl
  last: totals
  only: "*/kill"
  allow: "*/outage"
