package compose

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/cli"
	"github.com/compose-spec/compose-go/v2/dotenv"
	"github.com/compose-spec/compose-go/v2/types"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/sirupsen/logrus"
)

// This file finds and loads the files. It passes on no error of a parser, which may quote a password.

// maxSize is that of a compose file, and of a file with variables, in bytes.
const maxSize = 1 << 20

var errTooLarge = fmt.Errorf("the file has more than %d bytes", maxSize)

func init() {
	logrus.SetOutput(io.Discard) // the library warns of each obsolete key
	dotenv.RegisterFormat("raw", parseRaw)
}

// Read reads compose files, of which a later one overrides the earlier ones. Without paths, it takes those that Compose would take, if any.
// envFile is "" for the files of COMPOSE_ENV_FILES, or else .env.
func Read(ctx context.Context, paths []string, envFile string) (File, error) {
	f := File{byHost: map[string]*Service{}, byPort: map[string]containerPort{}}
	paths = slices.DeleteFunc(slices.Clone(paths), func(path string) bool { return path == "" }) // as from an unset variable
	for _, path := range paths {
		f.flags = append(f.flags, "-f", path)
	}
	envFiles := envFilesOfShell()
	if envFile != "" {
		envFiles, f.flags = []string{envFile}, append(f.flags, "--env-file", envFile)
	}
	// The .env of this folder may set COMPOSE_FILE. The .env beside the compose file is known only after that.
	options, err := cli.NewProjectOptions(paths, cli.WithOsEnv, cli.WithEnvFiles(envFiles...), tryDotEnv,
		cli.WithConfigFileEnv, cli.WithDefaultConfigPath, cli.WithEnvFiles(envFiles...),
		cli.WithConsistency(false), cli.WithoutEnvironmentResolution, cli.WithoutLabelsResolution)
	if err != nil || len(options.ConfigPaths) == 0 {
		return File{}, err
	}
	for _, path := range options.ConfigPaths {
		f.Paths = append(f.Paths, relative(path))
		if _, err := text.ReadFile(relative(path), maxSize); err != nil {
			return File{}, err
		}
	}
	project, err := load(ctx, options)
	if err == nil {
		err = f.addServices(project)
	}
	if errors.Is(err, errTooLarge) {
		return File{}, fmt.Errorf("%s, because of %w", f.Paths[0], err)
	}
	if err != nil {
		return File{}, fmt.Errorf("%s cannot be read; to see why, run %s", f.Paths[0], f.Command("config"))
	}
	return f, nil
}

// envFilesOfShell returns the files of COMPOSE_ENV_FILES, which the library leaves to its caller. A fresh clone may lack some.
func envFilesOfShell() (paths []string) {
	for path := range strings.SplitSeq(os.Getenv("COMPOSE_ENV_FILES"), ",") {
		if _, err := os.Stat(path); err == nil {
			paths = append(paths, path)
		}
	}
	return paths
}

// tryDotEnv returns no error, because a project without a compose file may have a .env that only its program can read.
func tryDotEnv(options *cli.ProjectOptions) error {
	for _, path := range options.EnvFiles {
		if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
			return nil // a pipe can be read only once
		}
	}
	_ = readDotEnv(options)
	return nil
}

func readDotEnv(options *cli.ProjectOptions) error {
	for _, path := range options.EnvFiles {
		if err := checkSize(path); err != nil {
			return err
		}
	}
	return cli.WithDotEnv(options)
}

func checkSize(path string) error {
	if info, err := os.Stat(path); err == nil && info.Size() > maxSize {
		return fmt.Errorf("%s: %w", relative(path), errTooLarge)
	}
	return nil
}

func load(ctx context.Context, options *cli.ProjectOptions) (*types.Project, error) {
	if err := errors.Join(readDotEnv(options), cli.WithDefaultProfiles()(options)); err != nil {
		return nil, err
	}
	if project, err := options.LoadProject(ctx); err == nil {
		return project, nil
	}
	// A folder without a Latin letter or a digit gives the project no name. Its user runs Compose with -p.
	options.Name = "project"
	return options.LoadProject(ctx)
}

// addServices includes those of inactive profiles, because the user may start them with --profile.
func (f *File) addServices(project *types.Project) error {
	names := slices.Concat(slices.Sorted(maps.Keys(project.Services)), slices.Sorted(maps.Keys(project.DisabledServices)))
	project, err := project.WithProfiles([]string{"*"})
	if err != nil {
		return err
	}
	for _, name := range names {
		config := project.Services[name]
		f.add(serviceOf(name, &config))
		for i, file := range config.EnvFiles {
			if err := checkSize(file.Path); err != nil {
				return err
			}
			config.EnvFiles[i].Required = false // a fresh clone has none
		}
	}
	if project, err = project.WithServicesEnvironmentResolved(false); err != nil {
		return err
	}
	for _, s := range f.Services {
		s.Variables = project.Services[s.Name].Environment.ToMapping()
	}
	return nil
}

// parseRaw reads an env_file with "format: raw", whose values keep their quotes and dollar signs. The library leaves that to its caller.
func parseRaw(r io.Reader, _ string, variables map[string]string, lookUp func(string) (string, bool)) error {
	data, err := io.ReadAll(io.LimitReader(r, maxSize))
	if err != nil {
		return err
	}
	content, err := text.Normalize(data)
	if err != nil {
		return err
	}
	for line := range strings.SplitSeq(content, "\n") {
		name, value, isSet := strings.Cut(strings.TrimLeft(line, " \t"), "=")
		if name == "" || name[0] == '#' {
			continue
		}
		if !isSet {
			value, isSet = lookUp(name)
		}
		if isSet {
			variables[name] = value
		}
	}
	return nil
}
