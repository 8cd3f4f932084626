package play

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/text"
)

func TestSecretsInKeys(t *testing.T) {
	const token, customer, id = "live_9fK2mQ7xLp41ZrT8", "cus_4Hq81LmZx0Pw73Ke", "3f2b8c1e-77aa-4c0d-9e21-000000000001"
	input := []compare.Input{{Record: compare.Record{Value: []byte(`{"id": "` + customer + `"}`)}}, {}}
	for key, want := range map[string]string{
		"quota:" + token:                   "quota:***",
		"{" + token + "}:count":            "{***}:count",
		"session:" + id:                    "session:***",
		"order:" + id:                      "order:" + id,
		"quota:" + customer:                "quota:" + customer,
		"customerPreferencesByAccount::17": "customerPreferencesByAccount::17",
	} {
		s := &spec.Spec{Input: &spec.Input{Index: compare.NewIndex(input)}, FoundSecrets: new(text.SecretSet)}
		collectFromKey(s, key)
		if got := text.NewRedactor().With(s.FoundSecrets).Learn(key).Redact(key); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
