package sasl

import "fmt"

// SetFor sets the password of a user for one mechanism: PLAIN or one of SCRAM. The user keeps the credentials for the others.
func (u *Users) SetFor(mechanism, name, password string) error {
	if mechanism != plain && hashes[mechanism] == nil {
		return fmt.Errorf("invalid SASL mechanism %q: want %s, %s or %s", mechanism, plain, scramSHA256, scramSHA512)
	}
	if name == "" || password == "" {
		return fmt.Errorf("invalid SASL user %q: want a name and a password", name)
	}
	return u.change(name, func(n *user) error {
		if mechanism == plain {
			n.password = password
		} else {
			n.scram[mechanism] = newScramKeys(mechanism, password)
		}
		return nil
	})
}
