package certificate

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// This file keeps an authority in the folder of --data, so that its clients still trust the broker after a restart.

// Files returns the paths of an authority in a folder. keyFile has the key and the certificate, so one rename stores both.
// caFile has only the certificate. Its path must not change, because kafka-python reads it again for a new connection.
func Files(folder string) (keyFile, caFile string) {
	return filepath.Join(folder, "fencepost-ca.key"), filepath.Join(folder, "fencepost-ca.pem")
}

// OpenAuthority returns the authority of a folder, and creates the files that are missing. It replaces no file.
// The caller has locked the folder.
func OpenAuthority(folder string) (a *Authority, err error) {
	keyFile, caFile := Files(folder)
	switch {
	case isTaken(keyFile):
		a, err = readAuthority(keyFile)
	case isTaken(caFile):
		return nil, fmt.Errorf("%s is missing: restore it, or move %s away to get a new CA", keyFile, caFile)
	default:
		a, err = createAuthority(keyFile)
	}
	if err != nil {
		return nil, err
	}
	if !isTaken(caFile) {
		return a, writeAtomically(caFile, a.PEM())
	}
	content, err := ReadPEM(caFile)
	if err != nil {
		return nil, err
	}
	if !bytes.Equal(content, a.PEM()) {
		return nil, fmt.Errorf("%s is not the certificate of the CA in %s: move it away, and the broker writes it again", caFile, keyFile)
	}
	return a, nil
}

func createAuthority(keyFile string) (*Authority, error) {
	a, err := NewAuthority()
	if err != nil {
		return nil, err
	}
	key, err := x509.MarshalPKCS8PrivateKey(a.key)
	if err != nil {
		return nil, err
	}
	return a, writeAtomically(keyFile, append(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), a.PEM()...))
}

func readAuthority(keyFile string) (*Authority, error) {
	content, err := ReadPEM(keyFile)
	if _, isUnreadable := errors.AsType[*fs.PathError](err); isUnreadable {
		return nil, err
	}
	var a *Authority
	if err == nil {
		a, err = parseAuthority(content)
	}
	if err != nil {
		_, caFile := Files(filepath.Dir(keyFile))
		return nil, fmt.Errorf("%s is damaged, or is not a CA of fencepost (%w): restore it, or move it and %s away to get a new CA", keyFile, err, caFile)
	}
	return a, nil
}

func parseAuthority(content []byte) (*Authority, error) {
	pair, err := tls.X509KeyPair(content, content)
	if err != nil {
		return nil, err
	}
	key, ok := pair.PrivateKey.(*ecdsa.PrivateKey)
	if !ok {
		return nil, errors.New("the key is not for ECDSA")
	}
	return &Authority{Certificate: pair.Leaf, key: key}, pair.Leaf.CheckSignatureFrom(pair.Leaf)
}

// writeAtomically creates a file that only its owner can read. After a crash, the file is whole or missing.
func writeAtomically(path string, content []byte) error {
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*.tmp")
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	err = errors.Join(err, f.Sync(), f.Close())
	if err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	return nil
}

// isTaken also counts a link without a target, and a file that cannot be examined.
func isTaken(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}
