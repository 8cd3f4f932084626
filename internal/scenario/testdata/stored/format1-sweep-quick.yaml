sweep:
  command: npm start
  input: orders=orders.jsonl
  quick: true
  max-kinds: 20
