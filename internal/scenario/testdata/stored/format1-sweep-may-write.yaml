sweep:
  command: ./billing
  may-write: [coverage, /var/log/billing]
