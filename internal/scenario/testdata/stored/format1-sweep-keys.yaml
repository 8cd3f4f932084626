sweep:
  command: ./billing
  allow: [keys, kill=keys]
  forbid: pause=keys
