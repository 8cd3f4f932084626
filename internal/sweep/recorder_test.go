package sweep_test

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// A recorder runs real sweeps for -record, and saves their runs.
type recorder struct {
	service  string               // the executable of integration/service
	postgres *servertest.Postgres // nil if no sweep has a database
}

func newRecorder(t *testing.T, sweeps []recordedSweep) *recorder {
	if !tier.Runs(tier.EndToEnd) {
		t.Fatalf("-record needs %s=e2e", tier.Variable)
	}
	r := &recorder{service: filepath.Join(t.TempDir(), "service")}
	if out, err := exec.Command("go", "build", "-o", r.service, "../../integration/service").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if slices.ContainsFunc(sweeps, func(s recordedSweep) bool { return len(s.schemaFiles()) > 0 }) {
		r.postgres = servertest.StartPostgres(t)
	}
	return r
}

// record runs a sweep, and saves the runs without faults and one run of each cell.
func (r *recorder) record(t *testing.T, s *recordedSweep) *result.Result {
	var schema, database string
	for _, file := range s.schemaFiles() {
		data, err := os.ReadFile("../../integration/service/" + file)
		if err != nil {
			t.Fatal(err)
		}
		schema += string(data)
	}
	if schema != "" {
		database = r.postgres.NewDatabase(t, schema)
	}
	var runs savedRuns
	// With one run at a time, the runs without faults come in the order in which sweep.Calibrate asks for them.
	o := sweep.Options{Program: s.program(r.service, database), Selection: sweep.Selection{Only: s.only}, Parallel: 1, Recorded: runs.add, Start: s.startBroker}
	o.KeepSnapshots()
	swept, err := sweep.Run(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	runs.save(t, s.file())
	return swept
}

func (s *recordedSweep) startBroker(l stage.Launch) (play.Broker, error) {
	options := l.Options(fencepost.HTTP)
	for _, address := range l.Listen {
		options = append(options, kafkatest.Listen(address))
	}
	if s.ordered {
		options = append(options, kafkatest.Ordered())
	}
	return kafkatest.Run(slices.Concat(options, []kafkatest.Option{kafkatest.Seed(sweep.DefaultSeed), kafkatest.Partitions(1)}, s.broker)...)
}

// savedRuns collects the runs of one sweep.
type savedRuns struct {
	mu                                sync.Mutex
	withoutFaults, experiments, cells []*recording.Recording
}

// add keeps the first run of a cell. If a later record has hidden the damage of that run, it keeps the run with the shorter input.
func (s *savedRuns) add(r *recording.Recording) {
	s.mu.Lock()
	defer s.mu.Unlock()
	earlier := slices.IndexFunc(s.cells, func(other *recording.Recording) bool { return other.Cell == r.Cell })
	switch {
	case r.Survey != nil:
		s.withoutFaults = append(s.withoutFaults, r)
	case r.Purpose.IsExperiment():
		s.experiments = append(s.experiments, r)
	case r.Cell.Fault == cell.Replay:
	case earlier < 0:
		s.cells = append(s.cells, r)
	case r.InputEnd > 0 && s.cells[earlier].InputEnd == 0:
		s.cells[earlier] = r
	}
}

func (s *savedRuns) save(t *testing.T, file string) {
	slices.SortFunc(s.cells, func(a, b *recording.Recording) int { return strings.Compare(a.Cell.Name(), b.Cell.Name()) })
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	for _, r := range slices.Concat(s.withoutFaults, s.experiments, s.cells) {
		line, err := json.Marshal(r)
		if err != nil {
			t.Fatal(err)
		}
		for _, private := range []string{servertest.Password, filepath.Clean(os.TempDir()) + "/"} {
			if bytes.Contains(line, []byte(private)) {
				t.Fatalf("the run %q has %q", r.Cell.Name(), private)
			}
		}
		if _, err := w.Write(append(line, '\n')); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, packed.Bytes(), 0o644); err != nil {
		t.Fatal(err)
	}
}
