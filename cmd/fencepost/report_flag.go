package main

import (
	"fmt"
	"os"
	"strings"

	"github.com/fencepostmq/fencepost/internal/datadir"
	"github.com/fencepostmq/fencepost/internal/gateway/upstream"
	"github.com/fencepostmq/fencepost/internal/server/listener/certificate"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/report"
)

// sources returns the files that a sweep or a single run reads.
func (f *commonFlags) sources(o sweep.Options) spec.Sources {
	o = f.addTo(o)
	s := o.Sources()
	s.Add("--scenario", f.scenario)
	s.Add("--tls-client-ca", f.tlsClientCA)
	if f.tls != tlsAuto {
		s.Add("--tls", strings.Split(f.tls, ",")...)
	}
	s.AddWithImports("--upstream-config", f.upstreamConfig, func() { upstream.Read(f.upstreamConfig, f.upstream) }) // the start of the broker reports it
	return s
}

// checkReport fails before anything starts if the file of --report is read, cannot be written, or has the extension of a sweep's format.
func (f *rootFlags) checkReport(command []string) error {
	if f.reportFile == "" {
		return nil
	}
	if format := report.FormatOf(f.reportFile); format == report.HTML || format == report.JUnit {
		return fmt.Errorf("--report %s: only fencepost sweep writes HTML and JUnit XML; want a name such as run.txt or run.json", f.reportFile)
	}
	o := f.program.Options
	o.Command = command
	s := f.sources(o)
	if f.data != "" {
		s.Add("--data", datadir.Files(f.data)...)
		keyFile, caFile := certificate.Files(f.data)
		s.Add("--data", keyFile, caFile)
	}
	return checkReportFile(f.reportFile, s)
}

// clearReports is checkReport for a sweep. It also removes the reports of an earlier sweep, which a CI server would publish if this one is killed.
func (f *sweepFlags) clearReports() error {
	if len(f.reports) == 0 {
		return nil
	}
	s := f.sources(f.program.Options)
	for _, name := range f.reports {
		if err := checkReportFile(name, s); err != nil {
			return err
		}
		if info, err := os.Lstat(name); err == nil && info.Mode().IsRegular() {
			os.Truncate(name, 0) // it can be written
			os.Remove(name)      // the directory may be read-only
		}
	}
	return nil
}

func checkReportFile(name string, s spec.Sources) error {
	if err := s.CheckReport(name); err != nil {
		return err
	}
	_, missing := os.Stat(name)
	f, err := os.OpenFile(name, os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return fmt.Errorf("--report: %w", err)
	}
	f.Close()
	if missing != nil {
		return os.Remove(name)
	}
	return nil
}
