package broker

import (
	"errors"

	"github.com/fencepostmq/fencepost/internal/wire/sasl"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// AlterUserScramCredentials, version 0.
//
// Behavior:
//   - It adds, replaces and removes the credentials of users for one SCRAM mechanism. A password for PLAIN
//     stays. Clients stay authenticated until their session expires.
//   - A user that is listed twice gets DUPLICATE_RESOURCE.
//
// Difference from Apache Kafka: there are at most 10,000 users, with names of at most 255 bytes.

// scramTypes has the numbers of the mechanisms in the protocol.
var scramTypes = map[string]int8{"SCRAM-SHA-256": 1, "SCRAM-SHA-512": 2}

const (
	minIterations = 4096
	maxIterations = 16384
	maxUserName   = 255 // also the most bytes of a salt
)

func scramMechanism(number int8) (string, *apiError) {
	for name, n := range scramTypes {
		if n == number {
			return name, nil
		}
	}
	return "", errorf(kerr.UnsupportedSaslMechanism, "Unknown SCRAM mechanism")
}

func (b *Broker) alterUserScramCredentials(r *kmsg.AlterUserSCRAMCredentialsRequest) kmsg.Response {
	listed := map[string]int{}
	for _, d := range r.Deletions {
		listed[d.Name]++
	}
	for _, u := range r.Upsertions {
		listed[u.Name]++
	}
	resp := r.ResponseKind().(*kmsg.AlterUserSCRAMCredentialsResponse)
	add := func(user string, change func() *apiError) {
		result := kmsg.NewAlterUserSCRAMCredentialsResponseResult()
		result.User = user
		var err *apiError
		switch n := listed[user]; {
		case n == 0:
			return // it has its result
		case n > 1:
			err = errorf(kerr.DuplicateResource, "A user credential cannot be altered twice in the same request")
		case user == "":
			err = errorf(kerr.UnacceptableCredential, "Username must not be empty")
		default:
			err = change()
		}
		listed[user] = 0
		if err != nil {
			result.ErrorCode, result.ErrorMessage = err.code, &err.text
		}
		resp.Results = append(resp.Results, result)
	}
	for _, d := range r.Deletions {
		add(d.Name, func() *apiError { return b.deleteScram(&d) })
	}
	for _, u := range r.Upsertions {
		add(u.Name, func() *apiError { return b.upsertScram(&u) })
	}
	return resp
}

func (b *Broker) deleteScram(d *kmsg.AlterUserSCRAMCredentialsRequestDeletion) *apiError {
	mechanism, err := scramMechanism(d.Mechanism)
	if err == nil && b.options.Users.RemoveScram(d.Name, mechanism) != nil {
		err = errorf(kerr.ResourceNotFound, "Attempt to delete a user credential that does not exist")
	}
	return err
}

func (b *Broker) upsertScram(u *kmsg.AlterUserSCRAMCredentialsRequestUpsertion) *apiError {
	mechanism, err := scramMechanism(u.Mechanism)
	switch {
	case err != nil:
		return err
	case u.Iterations < minIterations:
		return errorf(kerr.UnacceptableCredential, "Too few iterations")
	case u.Iterations > maxIterations:
		return errorf(kerr.UnacceptableCredential, "Too many iterations")
	case len(u.Name) > maxUserName || len(u.Salt) > maxUserName:
		return errorf(kerr.UnacceptableCredential, "The name or the salt has more than %d bytes", maxUserName)
	}
	if errors.Is(b.options.Users.SetScram(u.Name, mechanism, u.Salt, u.SaltedPassword, int(u.Iterations)), sasl.ErrTooManyUsers) {
		return errorf(kerr.PolicyViolation, "There are %d users already", sasl.MaxUsers)
	}
	return nil
}
