package main

import (
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// This file prepares the applications.

func command(name string, args ...string) error {
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", name, err, out)
	}
	return nil
}

// createDatabase creates a database with the tables of a file, on the server of a URL. The caller has to call drop.
func createDatabase(server, name, schema string) (u *url.URL, drop func(), err error) {
	if u, err = url.Parse(server); err != nil {
		return nil, nil, err
	}
	name = fmt.Sprint("bench_", name, "_", os.Getpid())
	if err := command("psql", "--quiet", server, "-c", "CREATE DATABASE "+name); err != nil {
		return nil, nil, err
	}
	u.Path = "/" + name
	drop = func() { command("psql", "--quiet", server, "-c", "DROP DATABASE "+name) } // the figures are printed anyway
	if err := command("psql", "--quiet", "-v", "ON_ERROR_STOP=1", u.String(), "-f", schema); err != nil {
		drop()
		return nil, nil, err
	}
	return u, drop, nil
}

// shopPython precedes the name of a program of examples/shop.
const shopPython = ".cache/examples/shop/bin/python3 examples/shop/"

// shopFlags returns the flags for examples/shop. apiFlags follows the command of its API.
func shopFlags(database *url.URL, requests, apiFlags string) []string {
	return []string{
		"--requests", requests, "--dependency", "DATABASE_URL=" + database.String(),
		"--process", "api=PORT={port:web} " + shopPython + "api.py " + apiFlags, "--process", "worker=" + markCell + "exec " + shopPython + "worker.py",
	}
}

// springFlags packs the application of integration/frameworks/spring-web into a jar in dir, and returns the flags of its sweep.
func springFlags(database *url.URL, dir string) ([]string, error) {
	built, err := filepath.Abs(".cache/frameworks/spring-web")
	if err != nil {
		return nil, err
	}
	libraries, _ := filepath.Glob(filepath.Join(built, "jars", "*.jar"))
	for i, path := range libraries {
		libraries[i] = (&url.URL{Path: path}).EscapedPath()
	}
	manifest, jar := filepath.Join(dir, "manifest"), filepath.Join(dir, "shop.jar")
	var lines []string
	for line := range slices.Chunk([]byte("Class-Path: "+strings.Join(libraries, " ")), 70) { // a line of a manifest has at most 72 bytes
		lines = append(lines, string(line))
	}
	if err := os.WriteFile(manifest, []byte(strings.Join(lines, "\n ")+"\n"), 0o600); err != nil {
		return nil, err
	}
	if err := command("jar", "--create", "--file", jar, "--manifest", manifest, "--main-class", "shop.Shop", "-C", filepath.Join(built, "classes"), "."); err != nil {
		return nil, err
	}
	program := "java -jar " + jar + " --spring.kafka.bootstrap-servers={brokers} "
	return []string{
		"--requests", "integration/testdata/orders.http", "--dependency", springDatasource(database),
		"--process", "api=" + program + "--server.address=127.0.0.1 --server.port={port:web}", "--process", "worker=" + program + "--spring.main.web-application-type=none",
	}, nil
}

func springDatasource(database *url.URL) string {
	password, _ := database.User.Password()
	login := url.Values{"user": {database.User.Username()}, "password": {password}}
	return "SPRING_DATASOURCE_URL=jdbc:postgresql://" + database.Host + database.Path + "?" + login.Encode()
}
