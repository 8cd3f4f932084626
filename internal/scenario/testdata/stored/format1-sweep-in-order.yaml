faults:
  - lag 2s before fetch topic=orders
sweep:
  command: ./consumer
  input: [orders=orders.jsonl, payments=payments.jsonl]
  in-order: true
  forbid: [lag, huge-numbers]
