package sweep_test

import (
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/flagtable"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

// advisedFlag matches advice to add a flag, unless the advice has a value for it.
var advisedFlag = regexp.MustCompile(`(?:use|with|or|,) --([a-z-]+)(?:$|[,;)]| or | and | for )`)

// checkRemedies checks that no remedy of a saved sweep advises a flag that is set. It also sets the flags that do not change how runs are judged.
func checkRemedies(t *testing.T, b *baseline.Baseline, cells []*recording.Recording) {
	t.Helper()
	b.Spec.Disturb, b.Spec.InputKey, b.Spec.Wait = "true", "id", time.Second
	for _, r := range cells {
		r.OutlastedOutage = true
	}
	for _, remedy := range remediesOf(sweep.ResultOf(b, cells)) {
		for _, m := range advisedFlag.FindAllStringSubmatch(remedy, -1) {
			if isSet(b.Spec.Program, m[1]) {
				t.Errorf("--%s is set, but the report says: %s", m[1], remedy)
			}
		}
	}
}

func remediesOf(r *result.Result) []string {
	all := slices.Concat(r.Untested, slices.Collect(maps.Values(r.Remedies)))
	for _, u := range r.NotTried {
		for flag := range strings.SplitSeq(u.Flag, " or ") {
			all = append(all, u.What+": use "+flag)
		}
	}
	for _, f := range r.Findings {
		all = append(all, f.Advice, f.Evidence, f.Because)
	}
	return all
}

func isSet(p spec.Program, name string) bool {
	values := flagtable.Values{Options: sweep.Options{Program: p}}
	return slices.ContainsFunc(values.Flags(), func(f flagtable.Flag) bool {
		return f.Name == name && !reflect.ValueOf(f.Field).Elem().IsZero()
	})
}

// TestNoWriteToHold has a program that writes only when a window closes.
func TestNoWriteToHold(t *testing.T) {
	for dependency, want := range map[string]string{"DB": "", spec.RegistryVariable: "--dependency"} {
		profile := trial.Profile{Calls: []trial.Calls{{Dependency: dependency}}}
		got := profile.WhyNoHold("a slow write")[0]
		if got.Flag != want {
			t.Errorf("with %s: %+v, want the flag %q", dependency, got, want)
		}
		savedtext.Check(t, dependency, got.Why) // only with the registry may it say that the program has no proxy
	}
}
