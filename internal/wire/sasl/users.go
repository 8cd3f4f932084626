package sasl

import (
	"bytes"
	"crypto/subtle"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"
)

// Users has the credentials of all users. Its methods are safe for concurrent use.
type Users struct {
	// Lifetime is how long a client stays authenticated, 0 for ever (connections.max.reauth.ms). It has to be
	// set before the first session.
	Lifetime time.Duration

	disabled []string // mechanisms; see Enable

	mu    sync.RWMutex
	users map[string]*user
}

// A user is never changed, only replaced.
type user struct {
	password string // for PLAIN; "" for none
	token    bool   // authenticates with OAUTHBEARER
	scram    map[string]scramKeys
}

// NewUsers returns a set without users.
func NewUsers() *Users { return &Users{users: map[string]*user{}} }

// Enable disables all other mechanisms (sasl.enabled.mechanisms). It has to be called before the first session.
func (u *Users) Enable(mechanisms []string) {
	u.disabled = slices.DeleteFunc(Mechanisms(), func(m string) bool { return slices.Contains(mechanisms, m) })
}

// Mechanisms returns the mechanisms with which clients may authenticate.
func (u *Users) Mechanisms() []string {
	return slices.DeleteFunc(Mechanisms(), func(m string) bool { return slices.Contains(u.disabled, m) })
}

// Set adds a user, or replaces the credentials of one. A user without a password authenticates with an
// unsecured OAUTHBEARER token.
func (u *Users) Set(name, password string) {
	n := &user{password: password, token: password == "", scram: map[string]scramKeys{}}
	if password != "" {
		for mechanism := range hashes {
			n.scram[mechanism] = newScramKeys(mechanism, password)
		}
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.users[name] = n
}

// Remove removes a user, and reports whether there was one. Clients stay authenticated until their session
// expires.
func (u *Users) Remove(name string) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	_, ok := u.users[name]
	delete(u.users, name)
	return ok
}

// HasPassword reports whether a user has this password.
func (u *Users) HasPassword(name, password string) bool {
	n := u.get(name)
	return n != nil && n.password != "" && subtle.ConstantTimeCompare([]byte(n.password), []byte(password)) == 1
}

// Snapshot returns a function that restores the present credentials.
func (u *Users) Snapshot() (restore func()) {
	u.mu.Lock()
	defer u.mu.Unlock()
	present := maps.Clone(u.users)
	return func() {
		u.mu.Lock()
		defer u.mu.Unlock()
		u.users = maps.Clone(present)
	}
}

func (u *Users) get(name string) *user {
	u.mu.RLock()
	defer u.mu.RUnlock()
	return u.users[name]
}

// A ScramCredential is how the admin APIs describe the credentials of a user for one mechanism.
type ScramCredential struct {
	Mechanism  string
	Iterations int
}

// Scram returns the SCRAM credentials of a user, sorted by mechanism.
func (u *Users) Scram(name string) (all []ScramCredential) {
	n := u.get(name)
	if n == nil {
		return nil
	}
	for _, m := range slices.Sorted(maps.Keys(n.scram)) {
		all = append(all, ScramCredential{m, n.scram[m].iterations})
	}
	return all
}

// Names returns the names of all users, sorted.
func (u *Users) Names() []string {
	u.mu.RLock()
	defer u.mu.RUnlock()
	return slices.Sorted(maps.Keys(u.users))
}

// MaxUsers is the most users that clients can create.
const MaxUsers = 10_000

// ErrTooManyUsers is returned by SetScram if there are MaxUsers.
var ErrTooManyUsers = errors.New("too many users")

// SetScram sets the credentials of a user for one SCRAM mechanism from a salted password. It adds the user if
// the name is new. It keeps neither slice.
func (u *Users) SetScram(name, mechanism string, salt, salted []byte, iterations int) error {
	return u.change(name, func(n *user) error {
		n.scram[mechanism] = scramKeysOf(mechanism, bytes.Clone(salt), salted, iterations)
		return nil
	})
}

// RemoveScram removes the credentials of a user for one SCRAM mechanism. It returns an error if the
// user has none.
func (u *Users) RemoveScram(name, mechanism string) error {
	return u.change(name, func(n *user) error {
		if _, ok := n.scram[mechanism]; !ok {
			return errors.New("no such credentials")
		}
		delete(n.scram, mechanism)
		return nil
	})
}

// change replaces a user by a changed copy, and removes the user if no credentials are left.
func (u *Users) change(name string, change func(*user) error) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	n := &user{scram: map[string]scramKeys{}}
	if old := u.users[name]; old != nil {
		*n = *old
		n.scram = maps.Clone(old.scram)
	} else if len(u.users) >= MaxUsers {
		return ErrTooManyUsers
	}
	if err := change(n); err != nil {
		return err
	}
	if u.users[name] = n; n.password == "" && !n.token && len(n.scram) == 0 {
		delete(u.users, name)
	}
	return nil
}
