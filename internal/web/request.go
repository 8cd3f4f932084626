package web

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/text"
)

// parseBool returns a parameter that is true or false. The default is false.
func parseBool(values url.Values, name string) (bool, error) {
	text := values.Get(name)
	on, err := strconv.ParseBool(text)
	if err != nil && text != "" {
		return false, badRequest(fmt.Sprintf("invalid %s %q", name, text), "true or false", "")
	}
	return on, nil
}

// parseDuration reads a parameter, 0 if it is missing.
func parseDuration(values url.Values, name string) (time.Duration, error) {
	text := values.Get(name)
	if text == "" {
		return 0, nil
	}
	d, err := time.ParseDuration(text)
	if err != nil || d < 0 {
		return 0, badRequest(fmt.Sprintf("invalid %s %q", name, text), "a duration such as 5s", "")
	}
	return d, nil
}

// The maximum size of a request body, in bytes.
const (
	maxBody        = 1 << 20
	maxRecordsBody = 16 << 20 // of POST /records
)

// readBody returns the body of a request. Its Content-Type does not matter, because curl -d sends the
// type of a form. Pages of other sites are rejected before, see secure.
func readBody(w http.ResponseWriter, r *http.Request) ([]byte, error) {
	return readBodyUpTo(w, r, maxBody)
}

// readText returns the body of a request as UTF-8, see text.Decode.
func readText(w http.ResponseWriter, r *http.Request) (string, error) {
	body, err := readBody(w, r)
	if err != nil {
		return "", err
	}
	s, err := text.Decode(body)
	if err != nil {
		return "", badRequest("invalid body: "+err.Error(), "", "")
	}
	return s, nil
}

func readBodyUpTo(w http.ResponseWriter, r *http.Request, limit int64) ([]byte, error) {
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, limit))
	if tooLarge := (*http.MaxBytesError)(nil); errors.As(err, &tooLarge) {
		return nil, &Error{
			Status:  http.StatusRequestEntityTooLarge,
			Message: fmt.Sprintf("the body is larger than %d bytes", limit),
		}
	}
	return body, err
}

// accepts reports whether the header Accept names a media type.
func accepts(r *http.Request, mediaType string) bool {
	return strings.Contains(strings.Join(r.Header.Values("Accept"), ","), mediaType)
}
