//go:build unix

package main

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
)

// peer returns the server that Fencepost is compared with, and its name. against is the value of the flag.
func peer(ctx context.Context, against string, fencepost []string) (start starter, name string, err error) {
	switch against {
	case "":
		return baselineServer, "baseline", nil
	case "kfake":
		path := filepath.Join(filepath.Dir(fencepost[0]), "kfake")
		return kfakeServer(path), against, buildKfake(ctx, path)
	}
	return direct(with([]string{against}, fencepost[1:]...)), filepath.Base(against), nil
}

func buildKfake(ctx context.Context, path string) error {
	bench, err := benchFolder(ctx)
	if err != nil {
		return err
	}
	return goBuild(ctx, filepath.Join(bench, "kfake"), "-o", path)
}

// benchFolder returns the folder of this program's source.
func benchFolder(ctx context.Context) (string, error) {
	bench, err := exec.CommandContext(ctx, "go", "list", "-f", "{{.Dir}}", "github.com/fencepostmq/fencepost/bench").Output()
	if err != nil {
		return "", fmt.Errorf("go list: %w", err)
	}
	return strings.TrimSpace(string(bench)), nil
}

// goBuild builds the package in a folder.
func goBuild(ctx context.Context, dir string, flags ...string) error {
	if out, err := exec.CommandContext(ctx, "go", with([]string{"build", "-C", dir}, flags...)...).CombinedOutput(); err != nil {
		return fmt.Errorf("go build: %w\n%s", err, out)
	}
	return nil
}

// kfakeServer starts kfake with a topic.
func kfakeServer(command ...string) starter {
	return func(ctx context.Context, w workload) (*server, error) {
		s, err := startProcess(ctx, command...)
		if err != nil {
			return nil, err
		}
		if err := createTopic(ctx, s.address, w.retain); err != nil {
			s.stop()
			return nil, err
		}
		return s, nil
	}
}
