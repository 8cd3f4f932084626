package sasl

import (
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"hash"
	"strings"
	"time"
)

// hashes has the hash function of each SCRAM mechanism.
var hashes = map[string]func() hash.Hash{scramSHA256: sha256.New, scramSHA512: sha512.New}

const (
	iterations = 4096 // of the credentials for a password, as in Kafka
	saltBytes  = 16
)

// scramKeys are what a server stores of a password for one mechanism (RFC 5802).
type scramKeys struct {
	newHash    func() hash.Hash
	salt       []byte
	iterations int
	stored     []byte
	server     []byte
}

// newScramKeys returns the keys for a password.
func newScramKeys(mechanism, password string) scramKeys {
	newHash, salt := hashes[mechanism], make([]byte, saltBytes)
	rand.Read(salt) // it never fails
	salted, err := pbkdf2.Key(newHash, password, salt, iterations, newHash().Size())
	if err != nil {
		panic(err) // only if the parameters are invalid
	}
	return scramKeysOf(mechanism, salt, salted, iterations)
}

// scramKeysOf returns the keys for a salted password.
func scramKeysOf(mechanism string, salt, salted []byte, iterations int) scramKeys {
	k := scramKeys{newHash: hashes[mechanism], salt: salt, iterations: iterations}
	k.stored, k.server = k.hash(k.sign(salted, "Client Key")), k.sign(salted, "Server Key")
	return k
}

func (k *scramKeys) sign(key []byte, text string) []byte {
	m := hmac.New(k.newHash, key)
	m.Write([]byte(text))
	return m.Sum(nil)
}

func (k *scramKeys) hash(b []byte) []byte {
	h := k.newHash()
	h.Write(b)
	return h.Sum(nil)
}

// verify checks the proof that the client knows the password, for the messages that both have sent.
func (k *scramKeys) verify(messages string, proof []byte) bool {
	signature := k.sign(k.stored, messages)
	clientKey := make([]byte, len(signature))
	return len(proof) == len(signature) && subtle.XORBytes(clientKey, signature, proof) > 0 && hmac.Equal(k.hash(clientKey), k.stored)
}

// A scramExchange is the state of a SCRAM mechanism (RFC 5802). There is a library for it, but it rejects
// clients with librdkafka before 2.6.1, which send their nonce twice in the last message. Kafka accepts them.
type scramExchange struct {
	users     *Users
	mechanism string
	user      string
	keys      scramKeys
	nonce     string // of the client and the server
	messages  string // that both have sent; "" before the first one
}

func (s *scramExchange) next(token []byte, _ time.Time) (response []byte, user string, validUntil time.Time, err error) {
	if s.messages == "" {
		response, err = s.first(string(token))
		return response, "", time.Time{}, err
	}
	response, err = s.last(string(token))
	return response, s.user, time.Time{}, err
}

// first handles the message with the name of the user.
func (s *scramExchange) first(message string) ([]byte, error) {
	authorizationID, message, err := cutGS2(message)
	fields := strings.Split(message, ",")
	if err != nil || len(fields) < 2 || !strings.HasPrefix(fields[0], "n=") || !strings.HasPrefix(fields[1], "r=") {
		return nil, errMalformed
	}
	s.user = strings.NewReplacer("=2C", ",", "=3D", "=").Replace(fields[0][len("n="):])
	n := s.users.get(s.user)
	if n == nil || n.scram[s.mechanism].newHash == nil {
		return nil, fmt.Errorf("there is no user %q with a password for %s", s.user, s.mechanism)
	}
	if authorizationID != "" && authorizationID != s.user {
		return nil, errOtherID
	}
	s.keys, s.nonce = n.scram[s.mechanism], fields[1][len("r="):]+rand.Text()
	response := fmt.Sprintf("r=%s,s=%s,i=%d", s.nonce, base64.StdEncoding.EncodeToString(s.keys.salt), s.keys.iterations)
	s.messages = message + "," + response + ","
	return []byte(response), nil
}

// last handles the message with the proof. The response proves that the server knows the password, too.
func (s *scramExchange) last(message string) ([]byte, error) {
	message, encoded, ok := strings.Cut(message, ",p=")
	proof, err := base64.StdEncoding.DecodeString(encoded)
	switch {
	case !ok || err != nil:
		return nil, errMalformed
	case !strings.HasSuffix(message, s.nonce):
		return nil, fmt.Errorf("user %q: the client does not repeat the nonce", s.user)
	case !s.keys.verify(s.messages+message, proof):
		return nil, fmt.Errorf("wrong password for user %q", s.user)
	}
	signature := s.keys.sign(s.keys.server, s.messages+message)
	return []byte("v=" + base64.StdEncoding.EncodeToString(signature)), nil
}

var errMalformed = errors.New("the message of the client is malformed")

// cutGS2 removes the header "n,a=NAME," from the first message of a client, and returns the name, which is
// usually empty (RFC 5801).
func cutGS2(message string) (authorizationID, rest string, err error) {
	parts := strings.SplitN(message, ",", 3)
	if len(parts) < 3 || parts[0] != "n" && parts[0] != "y" {
		return "", "", errMalformed
	}
	return strings.TrimPrefix(parts[1], "a="), parts[2], nil
}
