package mysql

import (
	"bytes"
	"cmp"
	"crypto/rsa"
	"crypto/sha1"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"time"

	protocol "github.com/go-mysql-org/go-mysql/mysql"
)

// This file passes on a login. The server checks the password, and the proxy only changes the database and the capabilities.

// hiddenCapabilities are taken from the server's offer. Each is optional, and changes the form of packets.
const hiddenCapabilities = protocol.CLIENT_COMPRESS | protocol.CLIENT_ZSTD_COMPRESSION_ALGORITHM | protocol.CLIENT_DEPRECATE_EOF |
	protocol.CLIENT_OPTIONAL_RESULTSET_METADATA | protocol.CLIENT_QUERY_ATTRIBUTES

const (
	// extendedMetadata is the only capability of MariaDB's own that stays. It has the types of UUID and JSON.
	extendedMetadata = 1 << 3
	// loginHeader is the size of the fields before the user's name. They are sent alone to ask for TLS.
	loginHeader = 32
	// scrambleSize is the size of the random bytes that a password is mixed with.
	scrambleSize = 20
)

// The packets of caching_sha2_password.
const (
	passwordIsCached = "\x01\x03"
	passwordIsNeeded = "\x01\x04"
	publicKeyRequest = "\x02"
)

// greetingTimeout is short, because each sweep waits that long for a server of another kind.
const greetingTimeout = 200 * time.Millisecond

// speaks reports whether a server begins with a greeting in version 10 of the protocol.
func speaks(conn net.Conn) bool {
	conn.SetReadDeadline(time.Now().Add(greetingTimeout))
	greeting, err := newPeer(conn).read()
	return err == nil && greeting[0] == protocol.ClassicProtocolVersion
}

// logIn returns nil if commands follow.
func (s *session) logIn() error {
	if err := s.greet(); err != nil {
		return err
	}
	login, err := s.readLogin()
	if err != nil {
		return err
	}
	c := cursor{rest: login}
	asked := uint32(c.fixed(4))
	s.asksToCompress = asked&(protocol.CLIENT_COMPRESS|protocol.CLIENT_ZSTD_COMPRESSION_ALGORITHM) != 0 // most drivers ask, and then follow the offer
	s.capabilities = asked &^ hiddenCapabilities &^ protocol.CLIENT_SSL
	s.isServerSecure = s.isClientSecure || s.clone.source.security >= encrypted
	if s.isServerSecure {
		s.capabilities |= protocol.CLIENT_SSL
	}
	c.bytes(loginHeader - 4)
	if c.isShort || s.capabilities&protocol.CLIENT_PROTOCOL_41 == 0 {
		return errMalformed
	}
	binary.LittleEndian.PutUint32(login, s.capabilities)
	keepExtendedMetadata(login[loginHeader-4 : loginHeader])
	if login, err = s.redirect(login, c, s.capabilities); err != nil {
		return err
	}
	if s.isServerSecure {
		if err := s.server.send(login[:loginHeader]); err != nil {
			return err
		}
		s.server.Conn.Conn = tls.Client(s.server.Conn.Conn, s.clone.source.tls)
	}
	return s.authenticate(login)
}

func keepExtendedMetadata(capabilities []byte) {
	binary.LittleEndian.PutUint32(capabilities, binary.LittleEndian.Uint32(capabilities)&extendedMetadata)
}

// greet passes on the first packet of the server.
func (s *session) greet() error {
	greeting, err := s.server.read()
	if err != nil {
		return err
	}
	if greeting[0] == protocol.ERR_HEADER { // such as too many connections
		return cmp.Or(s.client.send(greeting), io.EOF)
	}
	c := cursor{rest: greeting[1:]}
	c.terminated() // the version
	c.bytes(4)     // the id of the connection
	scramble := c.bytes(8)
	c.bytes(1)
	low := c.bytes(2)
	c.bytes(3) // the character set and the status
	high := c.bytes(2)
	c.bytes(7)
	extended := c.bytes(4)
	s.scramble = slices.Concat(scramble, c.bytes(scrambleSize-len(scramble)))
	if c.isShort {
		return errMalformed
	}
	binary.LittleEndian.PutUint16(low, binary.LittleEndian.Uint16(low)&^uint16(hiddenCapabilities&0xffff))
	binary.LittleEndian.PutUint16(high, binary.LittleEndian.Uint16(high)&^uint16(hiddenCapabilities>>16))
	keepExtendedMetadata(extended)
	return s.client.send(greeting)
}

// readLogin returns the client's login, and accepts TLS before it.
func (s *session) readLogin() ([]byte, error) {
	login, err := s.client.read()
	if err != nil || len(login) != loginHeader || binary.LittleEndian.Uint32(login)&protocol.CLIENT_SSL == 0 {
		return login, err
	}
	config, err := proxyTLS()
	if err != nil {
		return nil, err
	}
	secure := tls.Server(s.client.Conn.Conn, config)
	if err := secure.Handshake(); err != nil {
		if e, ok := errors.AsType[*net.OpError](err); ok && e.Op == "remote error" {
			s.Abort(errors.New("the program rejects the certificate of the proxy: let only the URL ask for verification, which the proxy then does itself"))
		}
		return nil, err
	}
	s.client.Conn.Conn, s.isClientSecure = secure, true
	return s.client.read()
}

// redirect returns a login or a change of the user for the clone. The cursor is at the user's name.
func (s *session) redirect(payload []byte, c cursor, capabilities uint32) ([]byte, error) {
	s.user = c.terminated()
	switch {
	case capabilities&protocol.CLIENT_PLUGIN_AUTH_LENENC_CLIENT_DATA != 0:
		c.text()
	case capabilities&protocol.CLIENT_SECURE_CONNECTION != 0:
		c.bytes(int(c.fixed(1)))
	default:
		c.terminated()
	}
	before, name := payload[:len(payload)-len(c.rest)], ""
	if capabilities&protocol.CLIENT_CONNECT_WITH_DB != 0 {
		name = c.terminated()
	}
	s.borders = *s.clone.borders.Load()
	s.borders.isReadOnly = s.borders.isReadOnly && s.user == s.clone.source.user
	s.borders.usesOriginal = s.borders.isOriginal(name)
	switch clone, hasClone := s.borders.cloneOf(name); {
	case c.isShort:
		return nil, errMalformed
	case hasClone:
		return slices.Concat(before, []byte(clone+"\x00"), c.rest), nil
	case name != "" && s.borders.isClosed(name):
		return nil, s.abort(fmt.Errorf("the program asks for database %q, but the URL names %q: give each database a --dependency", name, s.borders.original))
	}
	return payload, nil
}

// abort ends the run, and sends the reason to the client.
func (s *session) abort(err error) error {
	s.Abort(err)
	s.client.send(errorPacket(err.Error()))
	return err
}

// authenticate sends a login, and passes on the packets that follow until the server has decided.
func (s *session) authenticate(request []byte) error {
	for {
		if err := s.server.send(request); err != nil {
			return err
		}
		response, err := s.server.read()
		if err == nil && string(response) == passwordIsCached {
			s.client.write(response)
			response, err = s.server.read()
		}
		if err != nil {
			return err
		}
		if err := s.client.send(response); err != nil {
			return err
		}
		switch response[0] {
		case protocol.OK_HEADER:
			s.readOK(response)
			return nil
		case protocol.ERR_HEADER:
			if number, _ := readError(response); number == protocol.ER_DBACCESS_DENIED_ERROR {
				s.Abort(fmt.Errorf("the program logs in as user %q, who may not use the copy: give it the URL's user, or "+grantForCopies, s.user, quote(s.user)))
			}
			return io.EOF
		case protocol.EOF_HEADER: // another plugin
			_, s.scramble, _ = bytes.Cut(response, []byte{0})
		}
		if request, err = s.client.ReadPacket(); err != nil {
			return err
		}
		wantsPlain := s.isServerSecure || s.clone.source.socket != ""
		if string(response) == passwordIsNeeded && string(request) == publicKeyRequest && wantsPlain && !s.isClientSecure {
			if request, err = s.askPassword(); err != nil {
				return err
			}
		}
	}
}

// askPassword takes the part of the server for a client without TLS, because the server expects the plain password on TLS and on a socket.
func (s *session) askPassword() ([]byte, error) {
	key, err := proxyKey()
	if err != nil {
		return nil, err
	}
	public, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		return nil, err
	}
	s.client.write(append([]byte{protocol.MORE_DATE_HEADER}, pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: public})...))
	sealed, err := s.client.read()
	if err != nil || len(s.scramble) < scrambleSize {
		return nil, cmp.Or(err, errMalformed)
	}
	password, err := rsa.DecryptOAEP(sha1.New(), nil, key, sealed, nil)
	for i := range password {
		password[i] ^= s.scramble[i%scrambleSize]
	}
	return password, err
}
