package sasl

// Passwords returns the passwords of PLAIN, so that a report can leave them out.
func (u *Users) Passwords() (all []string) {
	u.mu.RLock()
	defer u.mu.RUnlock()
	for _, user := range u.users {
		all = append(all, user.password)
	}
	return all
}
