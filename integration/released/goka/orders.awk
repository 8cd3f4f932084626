# Prints 6,000 orders of five customers. Their invoices fill several of Goka's batches of 64 KiB.
BEGIN {
  for (n = 1; n <= 6000; n++)
    printf "{\"id\": \"o-%04d\", \"customer\": \"c%d\", \"cents\": %d}\n", n, n % 5, 1000 + n
}
