package stage

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/text"
)

const (
	// maxNearMisses is the number of warnings about placeholders.
	maxNearMisses = 10
	// minMisspelt is the length of the shortest placeholder whose misspellings are found. {post} is not meant to be {port}.
	minMisspelt = 6
)

// NearMisses returns a warning for each text that was probably meant as a placeholder, but is not replaced.
func (s *Stage) NearMisses() []string {
	_, hasRegistry := s.Kafka.Registry()
	return s.config.nearMisses(hasRegistry)
}

func (c *Config) nearMisses(hasRegistry bool) (warnings []string) {
	if !c.Managed {
		return nil
	}
	known := []string{"brokers", "brokers.port"}
	for _, server := range c.Servers {
		name := server.Spec().Name
		known = append(known, name, name+".host", name+".port", name+".database", name+".password")
	}
	if hasRegistry || slices.Contains(known, spec.RegistryVariable) {
		known = append(known, "registry", spec.RegistryVariable)
	}
	texts := slices.Concat(c.Env, []string{c.Setup, c.Teardown, c.Effects, c.Signal})
	for _, m := range c.Members {
		texts = append(texts, m.Args...)
	}
	for _, t := range c.Templates {
		texts = append(texts, t.Text)
	}
	for _, t := range texts {
		for _, found := range placeholder().FindAllString(t, -1) {
			remedy := remedyFor(strings.Trim(found, "{}"), known)
			warning := fmt.Sprintf("%s is not replaced: %s", found, remedy)
			if found[0] != '$' && remedy != "" && len(warnings) < maxNearMisses && !slices.Contains(warnings, warning) {
				warnings = append(warnings, warning)
			}
		}
	}
	return warnings
}

// remedyFor returns "" for a known placeholder, and for a name that resembles none.
func remedyFor(name string, known []string) string {
	if slices.Contains(known, name) {
		return ""
	}
	if name == "registry" || name == spec.RegistryVariable {
		return "it needs --registry or --schema"
	}
	for _, candidate := range known {
		if len(candidate) >= minMisspelt && text.Edits(text.Fold(name), text.Fold(candidate), 2) < 2 {
			return "did you mean {" + candidate + "}?"
		}
	}
	if server, _, _ := strings.Cut(name, "."); slices.Contains(known, server+".host") {
		return fmt.Sprintf("a dependency has {%s}, {%[1]s.host}, {%[1]s.port}, {%[1]s.database} and {%[1]s.password}", server)
	}
	return ""
}
