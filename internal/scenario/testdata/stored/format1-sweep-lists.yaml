topics: [orders:2, invoices]
strict: true
sweep:
  command: [python3, billing.py, --workers, 2]
  service: true
  input: [orders=orders.jsonl, refunds=refunds.jsonl]
  input-key: customer
  setup: sqlite3 {dir}/db < schema.sql
  effects: sqlite3 {dir}/db 'select * from ledger'
  disturb: ./restart-database {port}
  last: [totals=amount, effects]
  abort-transactions: true
  timeout: 5m
  parallel: 4
  only: ["*/kill", fetch/after/sigterm]
  allow: ["produce/*/kill=duplicated", "*/outage"]
