package wire

import (
	"encoding/hex"
	"testing"
)

// The subject is from openssl req -subj '/DC=com/C=DE/O=Acme, Inc./CN=a=b#c/OU=pay/emailAddress=a@b.c/UID=7', and its name from
// X500Principal.getName of Java, which Kafka uses.
func TestSubjectName(t *testing.T) {
	subject, err := hex.DecodeString("307e31133011060a0992268993f22c6401191603636f6d310b300906035504061302444531133011060355040a0c0a41636d652c20496e632e" +
		"310e300c06035504030c05613d622363310c300a060355040b0c037061793114301206092a864886f70d01090116056140622e633111300f060a0992268993f22c6401010c0137")
	if err != nil {
		t.Fatal(err)
	}
	const want = `UID=7,1.2.840.113549.1.9.1=#16056140622e63,OU=pay,CN=a\=b\#c,O=Acme\, Inc.,C=DE,DC=com`
	if got := subjectName(subject); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
