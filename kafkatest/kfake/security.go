package kfake

import "github.com/fencepostmq/fencepost/internal/server"

// security has the options for authentication.
type security struct {
	sasl  bool
	users []user
}

// A user has a password for one mechanism.
type user struct{ mechanism, name, password string }

// EnableSASL makes clients authenticate. Without another option for a user, there is "admin" with the password "admin" for SCRAM-SHA-256.
func EnableSASL() Opt { return func(s *settings) { s.security.sasl = true } }

// Superuser adds a user for one mechanism: PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512.
func Superuser(mechanism, name, password string) Opt {
	return func(s *settings) { s.security.users = append(s.security.users, user{mechanism, name, password}) }
}

// apply is an option of kafkatest.
func (s *security) apply(c *server.Config) error {
	users := s.users
	if s.sasl && len(users) == 0 {
		users = []user{{"SCRAM-SHA-256", "admin", "admin"}}
	}
	c.SASL = s.sasl
	for _, u := range users {
		if err := c.Users.SetFor(u.mechanism, u.name, u.password); err != nil {
			return err
		}
	}
	return nil
}
