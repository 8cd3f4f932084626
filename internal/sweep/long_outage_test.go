package sweep

import (
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

func TestLengthOfLongOutage(t *testing.T) {
	for name, c := range map[string]struct {
		clients string
		options Options
		want    string
		awaits  bool
	}{
		"librdkafka":          {"librdkafka", Options{}, "6m0s", true},
		"Java":                {"apache-kafka-java", Options{}, "3m0s", true},
		"an unknown client":   {"other", Options{}, "6m0s", true},
		"it never gives up":   {"kgo", Options{}, "25s", false},
		"several clients":     {"apache-kafka-java librdkafka kgo", Options{}, "6m0s", true},
		"a quick sweep":       {"librdkafka", Options{Selection: Selection{Quick: true}}, "25s", false},
		"the user's --outage": {"librdkafka", Options{Outage: time.Minute}, "1m0s", false},
	} {
		t.Run(name, func(t *testing.T) {
			b := &baseline.Baseline{Spec: &spec.Spec{}, Program: spec.Ends, Profile: trial.Profile{Workload: ended.Workload{Produces: 2, HandledProduces: 2}}}
			for _, software := range strings.Fields(c.clients) {
				b.Profile.Producers = append(b.Profile.Producers, ended.Producer{Library: verdict.LibraryOf(software, ""), IsIdempotent: true})
			}
			trials, _ := c.options.allTrials(b)
			outages := 0
			for _, got := range trials {
				isOutage := got.Fault == cell.LongOutage
				if got.AwaitsClient != (isOutage && c.awaits) {
					t.Errorf("%s awaits the client: %t", got.Name(), got.AwaitsClient)
				}
				if strings.HasPrefix(got.Rule, "outage "+c.want+" ") {
					outages++
				}
			}
			if outages != len(cell.Phases) {
				t.Errorf("%d outages last %s", outages, c.want)
			}
		})
	}
}
