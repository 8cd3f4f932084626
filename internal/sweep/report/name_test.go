package report

import (
	"encoding/xml"
	"strings"
	"testing"
)

func TestShortName(t *testing.T) {
	const flags = " --brokers localhost:9092 --group billing --topic orders"
	for command, want := range map[string]string{
		"./billing --group b": "./billing --group b",
		"/opt/venv/bin/python -u /srv/shop/worker.py" + flags:                "python worker.py",
		"python3 -m shop.worker" + flags:                                     "python3 shop.worker",
		"java -Xmx1g -javaagent:/opt/agent.jar -jar target/shop.jar" + flags: "java shop.jar",
		"java -cp lib/kafka.jar:shop.jar com.example.Main" + flags:           "java com.example.Main",
		"env MODE=test node --require ./trace.js dist/main.js" + flags:       "node main.js",
		"npm run start --" + flags:                                           "npm run start",
		`C:\shop\bin\billing.exe serve` + flags:                              "billing.exe serve",
		"/usr/local/bin/billing" + flags:                                     "billing",
		strings.Repeat("ä", 60):                                              strings.Repeat("ä", maxName) + "...",
	} {
		r := results()["green"]
		r.Command = strings.Fields(command)
		got := written(t, r, Text, false)
		if typedName(r) != want || !strings.Contains(got, want) {
			t.Errorf("%s: want the name %q:\n%s", command, want, got)
		}
	}
}

func TestJUnitNamesOfLongCommands(t *testing.T) {
	nameOf := func(mode string) string {
		r := results()["green"]
		r.Command = []string{"/opt/venv/bin/python", "/srv/shop/services/billing/worker.py", "--mode", mode}
		var suite junitSuite
		if err := xml.Unmarshal([]byte(written(t, r, JUnit, false)), &suite); err != nil {
			t.Fatal(err)
		}
		return suite.Cases[0].Name
	}
	a, b, again := nameOf("a"), nameOf("b"), nameOf("a")
	if a == b || a != again || !strings.Contains(a, "/opt/venv/bin/python /srv/shop/services/billing/worker.py --mode a") {
		t.Errorf("want names that are equal only for one command: %q, %q, %q", a, b, again)
	}
}

func TestNameOfPipeline(t *testing.T) {
	r := results()["green"]
	r.Command = []string{"sh", "-c", "seq 3 | kcat -P -E -b $KAFKA_BOOTSTRAP_SERVERS -t orders -X linger.ms=500"}
	if got, want := typedName(r), "seq 3 | kcat -P -E -b $KAFKA_BOOTSTRAP_SERVERS -t ..."; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
