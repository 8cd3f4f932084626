# A template for fencepost sweep --template.
kafka:
  brokers: ["{brokers}"]
  group: billing
listen:
  api: "127.0.0.1:{port:api}"
  metrics: "127.0.0.1:{port:metrics}"
