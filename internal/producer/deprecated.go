package producer

// deprecatedReject is the old name of the policy Reject.
const deprecatedReject = "refuse"
