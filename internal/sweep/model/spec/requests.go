package spec

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/program/httpfile"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A RequestFile is the file of Program.Requests.
type RequestFile struct {
	*httpfile.File
	Addresses []string // with their placeholders
	fixed     string   // one of them without any, or ""

	mu      sync.Mutex
	secrets map[string]bool // of all runs so far
}

func (p *Program) checkRequests() error {
	switch {
	case p.Requests == "" && p.Retry:
		return errors.New("--retry needs --requests")
	case p.Requests == "" && (len(p.RequestsKeys)+len(p.RequestsVars) > 0 || p.RequestsEnv != ""):
		return errors.New("--requests-key, --requests-env and --requests-var need --requests")
	case p.Requests == "":
	case len(p.RequestsKeys) > maxKeys || len(p.RequestsVars) > maxEnv:
		return fmt.Errorf("too many of --requests-key or --requests-var: want at most %d and %d", maxKeys, maxEnv)
	case slices.ContainsFunc(p.RequestsVars, func(entry string) bool { return !envEntry().MatchString(entry) }):
		return errors.New("invalid --requests-var: want NAME=VALUE, such as 'host=127.0.0.1:{port:web}'")
	case len(p.Inputs) > 0:
		return errors.New("--requests and --input exclude each other: write the records that the application needs with --setup")
	case p.Disturb != "":
		return errors.New("--disturb does not work with --requests: name the server with --dependency")
	case p.Instances > 1:
		return errors.New("--instances 2 does not work with --requests: give a second copy a --process of its own")
	}
	return nil
}

var portPlaceholder = text.Regexp(`\{port:[^}]*\}`)

// readRequests returns nil without --requests.
func (p *Program) readRequests() (*RequestFile, error) {
	if p.Requests == "" {
		return nil, nil
	}
	settings := httpfile.Settings{Keys: p.RequestsKeys, Environment: p.RequestsEnv, Variables: map[string]string{}}
	for _, entry := range p.RequestsVars {
		name, value, _ := strings.Cut(entry, "=")
		settings.Variables[name] = value
	}
	file, err := httpfile.Read(p.Requests, settings)
	if err != nil {
		return nil, fmt.Errorf("--requests: %w", err)
	}
	f := &RequestFile{File: file, secrets: map[string]bool{}}
	f.AddSecrets(file.Secrets())
	for _, r := range file.Requests {
		if r.Address == "" {
			continue
		}
		f.Addresses = text.AppendNew(f.Addresses, r.Address)
		port := portPlaceholder().FindString(r.Address)
		if port == "" {
			f.fixed = r.Address
		} else if !p.mentions(port) {
			return nil, fmt.Errorf("--requests: %s goes to %s, but the program does not get that port: add --env 'PORT=%[2]s', or put %[2]s into its command", r, port)
		}
	}
	return f, nil
}

// mentions reports whether a placeholder may reach the program.
func (p *Program) mentions(placeholder string) bool {
	settings := slices.Concat(p.Command, p.Processes, p.Env, []string{p.Setup})
	return len(p.Templates) > 0 || slices.ContainsFunc(settings, func(s string) bool { return strings.Contains(s, placeholder) })
}

func (f *RequestFile) AddSecrets(values []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, v := range values {
		f.secrets[v] = true
	}
}

func (f *RequestFile) KnownSecrets() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Collect(maps.Keys(f.secrets))
}
