// What the parts of the page about batches and partitions have in common.

// WINDOW is how many batches a broker remembers of each producer.
export const WINDOW = 5;

export const partitionOf = (e) => `${e.topic}-${e.partition}`;
