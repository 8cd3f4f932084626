sweep:
  command: ./billing
  input: orders=orders.jsonl
  env-file: .env
  dependency: [DATABASE_URL, "REDIS_URL=redis://localhost"]
  copy: REDIS_URL
  forbid: [real-data, shared-key, resent, topic-order, keys]
