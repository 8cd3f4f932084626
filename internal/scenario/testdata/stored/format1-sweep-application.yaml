sweep:
  process: [api=./api, worker=./worker]
  requests: orders.http
  retry: true
  dependency: PAYMENTS=stub:payments.json
  response: PAYMENTS=declined.http
  expect: at-least-once
  baseline: earlier.json
  repeat: 3
  list: true
