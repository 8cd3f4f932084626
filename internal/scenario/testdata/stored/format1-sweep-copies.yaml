sweep:
  process: [api=./api]
  requests: orders.http
  requests-env: dev
  requests-var: [host=shop, token=abc]
  requests-key: variables.input.clientMutationId
  given-up: [VOID, failures]
  plain-starts: true
  dependency: DB=mysql://shop@127.0.0.1:3306/shop
  copy: DB
  allow-foreign-writes: true
