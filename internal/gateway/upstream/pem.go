package upstream

import (
	"bytes"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"io/fs"
	"strings"

	"github.com/fencepostmq/fencepost/internal/server/listener/certificate"
	"github.com/fencepostmq/fencepost/internal/text"
)

func isPEM(data []byte) bool { return bytes.Contains(data, []byte("-----BEGIN")) }

// read returns PEM from the setting itself, or the content of the file that it names.
func read(p property) ([]byte, error) {
	if isPEM([]byte(p.value)) {
		return tidyPEM([]byte(p.value)), nil
	}
	data, err := text.ReadFile(p.value, certificate.MaxFileSize)
	// Instead of a name, the value may be a key without its first line, or the rest of the properties file.
	if e, ok := errors.AsType[*fs.PathError](err); ok && (!strings.HasSuffix(p.name, ".location") || mayBeSecret().MatchString(p.value)) {
		return nil, errors.New("the value is neither PEM nor a file: " + e.Err.Error())
	}
	return tidyPEM(data), err
}

var (
	mayBeSecret = text.Regexp(`=|[A-Za-z0-9+/]{60}`)
	pemBlock    = text.Regexp(`-----BEGIN ([A-Z0-9 ]+)-----([A-Za-z0-9+/=\s]*)-----END [A-Z0-9 ]+-----`)
)

// tidyPEM returns PEM with the line ends that Go needs. Java takes any white space, and the continuation lines of a
// properties file leave none but spaces. Other data stays as it is.
func tidyPEM(data []byte) []byte {
	s, err := text.Normalize(data)
	if err != nil || !isPEM([]byte(s)) {
		return data
	}
	return []byte(pemBlock().ReplaceAllStringFunc(s, func(block string) string {
		m := pemBlock().FindStringSubmatch(block)
		content, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(m[2]), ""))
		if err != nil {
			return block
		}
		return "\n" + string(pem.EncodeToMemory(&pem.Block{Type: m[1], Bytes: content}))
	}))
}
