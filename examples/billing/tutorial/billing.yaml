topics: [orders:2]               # two partitions, for two instances
sweep:
  command: bin/billing {dir}
  input: orders=orders.jsonl
  effects: cat {dir}/*.txt
