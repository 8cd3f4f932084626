package main

import (
	"bytes"
	"embed"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// probes has programs that print a surface, each in the language of that surface.
//
//go:embed probes/*.*
var probes embed.FS

func commandSurface(t *tree) ([]string, error) {
	if t.brief {
		return t.probeCommand("command in brief")
	}
	return t.probeCommand("command")
}

func reportSurface(t *tree) ([]string, error) { return t.probeCommand("report") }

func metricsSurface(t *tree) ([]string, error) { return t.probeCommand("metrics") }

func pythonSurface(t *tree) ([]string, error) {
	return t.probe("python_names.py", "packages/python/src", "python3", "-B")
}

func nodeSurface(t *tree) ([]string, error) { return t.probe("node_names.js", "packages/node", "node") }

func javaSurface(t *tree) ([]string, error) {
	return t.probe("JavaNames.java", "packages/java/fencepost/src/main/java", "java", "-XX:TieredStopAtLevel=1")
}

// probe runs a probe with an interpreter. The argument of the probe is a directory of the tree.
func (t *tree) probe(name, dir, interpreter string, flags ...string) ([]string, error) {
	source, err := probes.ReadFile("probes/" + name)
	if err != nil {
		return nil, err
	}
	file := filepath.Join(t.temp, name)
	if err := os.WriteFile(file, source, 0o644); err != nil {
		return nil, err
	}
	out, err := output(exec.Command(interpreter, append(flags, file, t.path(dir))...))
	return splitLines(out), err
}

// buildCommand builds cmd/fencepost once, with probes/command.go as a further file. That finds hidden commands and flags, too.
func (t *tree) buildCommand() error {
	if t.binary != "" {
		return nil
	}
	source, err := probes.ReadFile("probes/command.go")
	if err != nil {
		return err
	}
	if err := t.replace("cmd/fencepost/zz_probe.go", bytes.TrimPrefix(source, []byte("//go:build ignore"))); err != nil {
		return err
	}
	binary := filepath.Join(t.temp, "fencepost.exe")
	if _, err := t.goCommand("build", "-ldflags=-s", "-o", binary, "./cmd/fencepost"); err != nil {
		return err
	}
	t.binary = binary
	return nil
}

func (t *tree) probeCommand(surface string) ([]string, error) {
	if err := t.buildCommand(); err != nil {
		return nil, err
	}
	cmd := exec.Command(t.binary)
	cmd.Env = append(os.Environ(), "FENCEPOST_SURFACE="+surface)
	out, err := output(cmd)
	return splitLines(out), err
}

// storedSurface lets the command open each released scenario file. It returns each value that the command has read.
func storedSurface(t *tree) (lines []string, err error) {
	if err := t.buildCommand(); err != nil {
		return nil, err
	}
	files, err := os.ReadDir(t.scenarios)
	if err != nil {
		return nil, err
	}
	for _, file := range files {
		out, err := output(exec.Command(t.binary, "explain", "--output", "json", filepath.Join(t.scenarios, file.Name())))
		if err != nil {
			return nil, fmt.Errorf("a released scenario file does not open: %w", err)
		}
		values, err := storedLines(file.Name(), out)
		if err != nil {
			return nil, err
		}
		lines = append(lines, values...)
	}
	return lines, nil
}

// storedLines returns the name of a scenario file, and a line for each value of the scenario in JSON.
func storedLines(name, text string) ([]string, error) {
	var scenario any
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber() // a seed has 64 bits
	if err := d.Decode(&scenario); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return append(leaves(name+" ", scenario), name), nil
}

// leaves returns a line for each scalar in a JSON value.
func leaves(path string, value any) (lines []string) {
	switch value := value.(type) {
	case map[string]any:
		for key, v := range value {
			lines = append(lines, leaves(path+"."+key, v)...)
		}
	case []any:
		for i, v := range value {
			lines = append(lines, leaves(fmt.Sprintf("%s[%d]", path, i), v)...)
		}
	default:
		lines = append(lines, fmt.Sprintf("%s = %v", path, value))
	}
	return lines
}
