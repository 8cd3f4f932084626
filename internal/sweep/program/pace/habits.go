package pace

// Habits are what a process has done since it started, before it got any work.
type Habits struct {
	Ports   int      // on which it listens; only Linux knows them
	Broker  bool     // it has sent a request to the broker
	Topics  []string // that it fetches
	Servers []string // the dependencies to which it has connected

	// Subscriptions are the connections on which it waits for a database, as after START_REPLICATION or LISTEN. Each start has to open
	// them again, unlike a migration or a snapshot.
	Subscriptions int `json:",omitempty"`
}

// Count returns the number of habits.
func (h Habits) Count() int {
	n := h.Ports + len(h.Topics) + len(h.Servers) + h.Subscriptions
	if h.Broker {
		n++
	}
	return n
}
