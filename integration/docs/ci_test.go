package docs_test

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"go.yaml.in/yaml/v3"
)

// TestWorkflow runs the workflow of recipes.md in a new clone of a compose project.
func TestWorkflow(t *testing.T) {
	tier.Need(t, tier.Weekly)
	t.Parallel()
	s := newTranscript(t)
	pg := servertest.StartPostgres(t)
	database := pg.NewDatabase(t, "")
	addWrongConsumer(t, s)
	s.write(t, "orders.jsonl", `{"id": "o-01", "cents": 437}`)
	s.write(t, "step.sh", sweepStep(t))
	s.write(t, "compose.yaml", `services:
  db: {image: postgres, ports: ["`+pg.Port+`:5432"]}
  app: {build: ., environment: ["DATABASE_URL=`+strings.Replace(database, "127.0.0.1:"+pg.Port, "db", 1)+`"]}`)

	output, code := s.bash(t, `set -e
unset DATABASE_URL
git init -q project
mv compose.yaml orders.jsonl project
ln -s "$PWD/examples/billing/go/billing" project/billing
cd project
fencepost init -- ./billing
test -e .fencepost/env
echo '  only: [DATABASE_URL/after/kill/1]' >>fencepost.yaml
git add .
git -c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit -qm sweep
git clone -q . ../clone
cd ../clone
test ! -e .fencepost
DATABASE_URL='`+database+`' bash -e ../step.sh
test -s sweep.xml`)
	if code != 0 || !strings.Contains(output, "PASSED") {
		t.Errorf("exit code %d:\n%s", code, output)
	}
}

func sweepStep(t *testing.T) string {
	t.Helper()
	var workflow struct {
		Jobs map[string]struct{ Steps []struct{ Name, Run string } }
	}
	for _, b := range readPage("recipes.md", readText(t, manualDir+"recipes.md")).blocks {
		if b.mark != "read by integration/docs/ci_test.go" {
			continue
		}
		if err := yaml.Unmarshal([]byte(b.text()), &workflow); err != nil {
			t.Fatal(err)
		}
	}
	for _, step := range workflow.Jobs["sweep"].Steps {
		if step.Name == "Sweep" {
			return step.Run
		}
	}
	t.Fatal("the workflow has no step Sweep")
	return ""
}
