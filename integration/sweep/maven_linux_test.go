package sweep_test

import (
	"os/exec"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// Maven locks files in its local repository, and Mockito attaches an agent to its JVM through files in /tmp.
func TestJavaToolsNeedNoFlag(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	dir := t.TempDir()
	writeIn(t, dir, "inbox/1", "o-1\n")
	writeIn(t, dir, "pom.xml", "<project><modelVersion>4.0.0</modelVersion><groupId>shop</groupId><artifactId>orders</artifactId><version>1</version></project>")
	writeIn(t, dir, "Attach.java", `void main() throws Exception { com.sun.tools.attach.VirtualMachine.attach("" + ProcessHandle.current().pid()).detach(); }`)
	download := exec.CommandContext(t.Context(), "mvn", "--quiet", "--batch-mode", "--file", dir, "process-resources")
	if output, err := download.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	file, read := commandtest.ReportFile[result.Result](t)
	code, _, stderr := runToEnd(t, "env", "-C", dir, commandtest.Path(t), "sweep", "--list", "--plain-starts", "--report", file, "--", "sh", "-c",
		"mvn --quiet --offline process-resources && java -Djdk.attach.allowAttachSelf=true Attach.java && "+shipper(t))
	if r := read(); code != 0 || hasNote(r, note.Refused) {
		t.Errorf("exit code %d, with the notes %v:\n%s", code, r.Notes, stderr)
	}
}
