package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"syscall"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/web"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/spf13/cobra"
)

// A client calls the HTTP API of a running broker. All commands for a
// running broker use it.
type client struct {
	base   string // URL without a slash at the end
	output string // outputText or outputJSON
}

// register adds the flags of the client to a command, and resolves them before it runs.
func (c *client) register(cmd *cobra.Command) {
	cmd.PersistentFlags().StringVar(&c.base, "http", "", "HTTP `ADDR` of the broker (default: FENCEPOST_HTTP, else "+defaultHTTP+")")
	cmd.PersistentFlags().StringVar(&c.output, "output", outputText, "print `text|json`")
	cmd.PersistentPreRunE = func(*cobra.Command, []string) error { return c.resolve() }
}

// resolve checks the flags and completes the address of the broker.
func (c *client) resolve() error {
	if err := checkChoice("--output", c.output, outputText, outputJSON); err != nil {
		return err
	}
	if c.base == "" {
		c.base = os.Getenv("FENCEPOST_HTTP")
	}
	if c.base == "" {
		c.base = defaultHTTP
	}
	if !strings.Contains(c.base, "://") {
		c.base = "http://" + c.base
	}
	c.base = strings.TrimSuffix(c.base, "/")
	if u, err := url.Parse(c.base); strings.Contains(c.base, "@") && (err != nil || u.User == nil) {
		return fmt.Errorf("invalid --http %q: want http://USER:PASSWORD@HOST:PORT, with %%2F for a / in the password, and so on", c.withoutPassword())
	}
	return nil
}

// withoutPassword returns the address of the broker for an error.
func (c *client) withoutPassword() string {
	scheme, rest, _ := strings.Cut(c.base, "://")
	return scheme + "://" + rest[strings.LastIndex(rest, "@")+1:]
}

// An unreachableError means that the broker does not respond.
type unreachableError struct {
	base string
	err  error
}

func (e *unreachableError) Error() string {
	if wire.IsErrno(e.err, syscall.ECONNREFUSED) {
		return "no broker serves HTTP at " + e.base
	}
	return fmt.Sprintf("cannot reach a broker at %s: %v", e.base, e.err)
}

func (e *unreachableError) Unwrap() error { return e.err }

// do sends a request. If the status is 400 or higher, it returns the error of the response.
func (c *client) do(ctx context.Context, method, path, accept string, body []byte) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, c.base+path, bytes.NewReader(body))
	if err != nil {
		return nil, fmt.Errorf("invalid --http %q: %w", c.withoutPassword(), err)
	}
	req.Header.Set("Accept", accept)
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, &unreachableError{c.withoutPassword(), err}
	}
	if resp.StatusCode >= http.StatusBadRequest {
		defer resp.Body.Close()
		return nil, responseError(resp)
	}
	return resp, nil
}

// responseError returns the error that a response of the HTTP API reports.
func responseError(resp *http.Response) error {
	var e web.Error
	if err := json.NewDecoder(resp.Body).Decode(&e); err != nil {
		return fmt.Errorf("the broker returned %s", resp.Status)
	}
	if e.Syntax != nil {
		return e.Syntax
	}
	e.Status = resp.StatusCode
	return &e
}

// read sends a request and returns the body of the response.
func (c *client) read(ctx context.Context, method, path string, body []byte) ([]byte, error) {
	resp, err := c.do(ctx, method, path, "application/json", body)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	return io.ReadAll(resp.Body)
}

// printResponse sends a request and prints the response, as it is or formatted by format. It also
// returns the decoded response.
func printResponse[T any](cmd *cobra.Command, c *client, method, path string, body []byte, format func(T) string) (v T, err error) {
	raw, err := c.read(cmd.Context(), method, path, body)
	if err != nil {
		return v, err
	}
	if err := json.Unmarshal(raw, &v); err != nil {
		return v, err
	}
	if c.output == outputJSON {
		_, err = cmd.OutOrStdout().Write(text.PrintableJSON(raw))
	} else {
		_, err = io.WriteString(cmd.OutOrStdout(), text.PrintableLines(format(v)))
	}
	return v, err
}
