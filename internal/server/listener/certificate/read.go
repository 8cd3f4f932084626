package certificate

import (
	"crypto/tls"

	"github.com/fencepostmq/fencepost/internal/text"
)

// MaxFileSize is the size of the largest file with certificates or keys, in bytes.
const MaxFileSize = 16 << 20

// ReadPEM returns the content of a user's file with certificates or a key, however an editor or a shell has saved it.
func ReadPEM(path string) ([]byte, error) {
	content, err := text.ReadNormalized(path, MaxFileSize)
	return []byte(content), err
}

// ReadKeyPair is tls.LoadX509KeyPair with ReadPEM.
func ReadKeyPair(certificateFile, keyFile string) (tls.Certificate, error) {
	chain, err := ReadPEM(certificateFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := ReadPEM(keyFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(chain, key)
}
