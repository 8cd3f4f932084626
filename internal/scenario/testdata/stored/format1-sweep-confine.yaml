sweep:
  command: ./billing
  input: orders=orders.json
  input-format: redpanda-console
  dependency: ["REDIS_URL=redis://localhost"]
  require-copy: REDIS_URL
  confine: true
  may-connect: ["localhost:8080", /run/app.sock]
  forbid: [low-commit]
