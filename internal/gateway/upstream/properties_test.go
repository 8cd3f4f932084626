package upstream_test

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/gateway/upstream"
	"github.com/fencepostmq/fencepost/kafkatest"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

const plainLogin = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username=app\nsasl.password="

// connect connects with a properties file, and returns the first error.
func connect(t *testing.T, properties, address string) error {
	t.Helper()
	config, err := upstream.Read(write(t, "client.properties", properties), address)
	if err != nil {
		return err
	}
	cl, _, err := config.Connect(t.Context())
	if err == nil {
		cl.Close()
	}
	return err
}

func TestAsEditorsSaveIt(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.SASL("app", "grün"), kafkatest.SASL("smile", "🙂"))
	const file = plainLogin + "gr\\\n  ün\n"
	var wide []byte
	for _, u := range utf16.Encode([]rune("\ufeff" + strings.ReplaceAll(file, "\n", "\r\n"))) {
		wide = append(wide, byte(u), byte(u>>8))
	}
	for name, saved := range map[string]string{
		"CR": strings.ReplaceAll(file, "\n", "\r"), "UTF-16": string(wide), "a byte order mark": "\ufeff" + file,
		"ISO-8859-1": strings.ReplaceAll(file, "ü", "\xfc"), "ISO-8859-1 in a comment": "# f\xfcr Tests\n" + file,
		"non-breaking spaces": strings.ReplaceAll(file, "=", "\u00a0=\u00a0"),
		"escapes":             plainLogin + `\ud83d\ude42` + "\nsasl.username=smile",
		"settings of others":  file + "sasl.oauthbearer.jwks.endpoint.retry.backoff.ms=1\nproducer.ssl.endpoint.identification.algorithm=\n",
	} {
		if err := connect(t, saved, b.Addr()); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	checkError(t, connect(t, plainLogin+`"grün"`, b.Addr()), "rejected the credentials", "sasl.password without the quotes")
	checkError(t, connect(t, plainLogin+"${env:PASSWORD}", b.Addr()), "rejected the credentials", "does not replace ${...}")
}

func TestUnusedFile(t *testing.T) {
	spring := "spring.kafka.properties." + strings.ReplaceAll(plainLogin, "\n", "\nspring.kafka.properties.") + "secret"
	const problem, try = "client.properties has no setting that fencepost uses", `without "spring.kafka.properties."`
	checkError(t, connect(t, spring, kafkatest.RunT(t, kafkatest.SASL("app", "secret")).Addr()), problem, try)

	file, address := write(t, "client.properties", spring), kafkatest.RunT(t, kafkatest.Topic("orders", 1)).Addr()
	core, warnings := observer.New(zap.WarnLevel)
	kafkatest.RunT(t, fencepost.Upstream(address, file), kafkatest.Log(zap.New(core)))
	if warnings.FilterMessage("the properties file has no effect").Len() != 1 {
		t.Errorf("got the warnings %v", warnings.All())
	}
	config, err := upstream.Read(file, address)
	if err != nil {
		t.Fatal(err)
	}
	if r, err := config.Check(t.Context()); err != nil || len(r.Problems) != 1 || !strings.Contains(r.Problems[0].Problem, problem) {
		t.Errorf("got %+v, %v", r, err)
	}
}

func TestAddresses(t *testing.T) {
	config, err := upstream.Read(write(t, "f", "bootstrap.servers=SSL://a:1, PLAINTEXT://[::1]:2 c"), "")
	if err != nil || !slices.Equal(config.Seeds, []string{"a:1", "[::1]:2", "c:9092"}) {
		t.Errorf("got %+v, %v", config, err)
	}
	if config, err = upstream.Read("", "SASL_SSL://a:1"); err != nil || !slices.Equal(config.Seeds, []string{"a:1"}) {
		t.Errorf("got %+v, %v", config, err)
	}
	if _, err = upstream.Read(write(t, "f", `bootstrap.servers="a:1"`), ""); err == nil || !strings.Contains(err.Error(), "f: bootstrap.servers: invalid") {
		t.Errorf("got %v", err)
	}
}

func TestSecretsInDamagedFiles(t *testing.T) {
	const ssl = "security.protocol=SSL\n"
	for _, properties := range []string{
		strings.ReplaceAll(plainLogin, "\n", " ") + "hunter2", strings.ReplaceAll(plainLogin, "\n", "") + "hunter2",
		strings.ReplaceAll(plainLogin, "\n", "\\\n") + "hunter2", "sasl.passwordhunter2",
		"bootstrap.servers=a:1 sasl.password=hunter2", "bootstrap.servers=SASL_SSL://app:hunter2@a:1",
		"bootstrap.servers=a:1 sasl.password=hunter2,hunter2:x", "bootstrap.servers=app:hunter2,hunter2@a:1",
		ssl + "ssl.ca.location=ca.pem sasl.password=hunter2", ssl + "ssl.certificate.location=pem.go\nssl.keystore.key=hunter2",
		ssl + "ssl.keystore.location=hunter2" + strings.Repeat("A", 57),
	} {
		if _, err := upstream.Read(write(t, "f", properties), ""); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: error %v, want one without the password", properties, err)
		}
	}
}

func TestLimitsOfFile(t *testing.T) {
	const want = "the file has more than 1048576 bytes"
	if _, err := upstream.Read(write(t, "f", strings.Repeat("a", 1<<20+1)), "a:1"); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %s", err, want)
	}
	if _, err := upstream.Read(write(t, "f", strings.Repeat("a=1\n", 100_000)+"bootstrap.servers=a:1"), ""); err != nil {
		t.Errorf("many lines: %v", err)
	}
}

// FuzzProperties puts any text before a line with a password. It leaves out TLS, because its settings name files.
func FuzzProperties(f *testing.F) {
	for _, seed := range []string{plainLogin + `\ud83d\ude42`, "security.protocol=\\", "sasl.mechanism:x\r", "\xff\xfea\x00", "# \xfc"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, before string) {
		if lower := strings.ToLower(before); strings.Contains(lower, "ssl") || strings.Contains(lower, "https") || strings.Contains(lower, "hunter2") {
			return
		}
		if _, err := upstream.Parse("f", []byte(before+"\nsasl.password=hunter2")); err != nil && strings.Contains(err.Error(), "hunter2") {
			t.Errorf("the error has the password: %v", err)
		}
	})
}
