package wire

import (
	"crypto/tls"
	"encoding/asn1"
	"encoding/hex"
	"slices"
	"strings"
)

// AnonymousUser is Kafka's name for a client that has not authenticated.
const AnonymousUser = "ANONYMOUS"

// User returns the name under which Kafka knows the client: its SASL user, else the subject of its certificate, else AnonymousUser.
// Only the handler of the connection's current request may call it.
func (c *Conn) User() string {
	if c.SASL != nil {
		return c.SASL.User()
	}
	if c.certified == "" {
		c.certified = AnonymousUser
		if t, ok := c.conn.(*tls.Conn); ok && len(t.ConnectionState().PeerCertificates) > 0 {
			c.certified = subjectName(t.ConnectionState().PeerCertificates[0].RawSubject)
		}
	}
	return c.certified
}

// An attribute is one part of a certificate's subject.
type attribute struct {
	Type  asn1.ObjectIdentifier
	Value asn1.RawValue
}

// An attributeSET is read as an ASN.1 set, because of the end of its name.
type attributeSET []attribute

// attributeNames has the keywords of RFC 2253.
var attributeNames = map[string]string{
	"2.5.4.3": "CN", "2.5.4.6": "C", "2.5.4.7": "L", "2.5.4.8": "ST", "2.5.4.9": "STREET", "2.5.4.10": "O", "2.5.4.11": "OU",
	"0.9.2342.19200300.100.1.1": "UID", "0.9.2342.19200300.100.1.25": "DC",
}

// subjectName writes a subject as Java does, by RFC 2253. pkix.Name has another order and other keywords, so an ACL from
// production would not match its text.
func subjectName(raw []byte) string {
	var subject []attributeSET
	if _, err := asn1.Unmarshal(raw, &subject); err != nil {
		return AnonymousUser
	}
	var parts []string
	for _, set := range slices.Backward(subject) {
		var texts []string
		for _, a := range set {
			texts = append(texts, a.String())
		}
		parts = append(parts, strings.Join(texts, "+"))
	}
	return strings.Join(parts, ",")
}

var attributeEscaper = strings.NewReplacer(`\`, `\\`, `,`, `\,`, `=`, `\=`, `+`, `\+`, `<`, `\<`, `>`, `\>`, `#`, `\#`, `;`, `\;`, `"`, `\"`)

func (a attribute) String() string {
	keyword, isKnown := attributeNames[a.Type.String()]
	if !isKnown {
		return a.Type.String() + "=#" + hex.EncodeToString(a.Value.FullBytes)
	}
	var text string
	if _, err := asn1.Unmarshal(a.Value.FullBytes, &text); err != nil {
		return keyword + "=#" + hex.EncodeToString(a.Value.FullBytes)
	}
	return keyword + "=" + attributeEscaper.Replace(text)
}
