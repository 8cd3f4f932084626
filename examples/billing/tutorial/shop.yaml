topics: [orders]
sweep:
  requests: orders.http
  process:
    - api=bin/api 127.0.0.1:{port:web} {dir}
    - billing=bin/billing {dir}
  effects: cat {dir}/*.txt
