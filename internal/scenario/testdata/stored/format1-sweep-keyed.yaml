broker-config: group.min.session.timeout.ms=1000
sweep:
  command: npm start
  input: orders=orders.txt
  key-separator: ":"
  verbose: true
