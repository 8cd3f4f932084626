package text

import (
	"math/rand/v2"
	"os"
	"strings"
	"testing"
)

const (
	digits, lower, upper = "0123456789", "abcdefghijklmnopqrstuvwxyz", "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	base62, hex          = digits + lower + upper, digits + "abcdef"
)

func randomKey(random *rand.Rand, alphabet string, length int) string {
	key := make([]byte, length)
	for i := range key {
		key[i] = alphabet[random.IntN(len(alphabet))]
	}
	return string(key)
}

// TestKeysByShape generates keys of the usual formats. A short one may read like a word by chance, so each format has a limit of misses.
func TestKeysByShape(t *testing.T) {
	const tries = 1000
	for _, c := range []struct {
		setting, alphabet string // the key replaces KEY
		length, maxMisses int
	}{
		{"GH_PAT=abc_KEY", base62, 36, 0},
		{"PAYMENTS=ab_live_KEY", base62, 24, 5},
		{"BOT=abcd-1234567890-1234567890123-KEY", base62, 24, 5},
		{"CLOUD=KEY", base62 + "+/", 40, 0},
		{"CLOUD_USER=ABCDKEY", upper + "234567", 16, 50},
		{"SIGNER=KEY", digits + lower + "!@#$%^&*(-_=+)", 50, 10},
		{"MAPS=KEY", base62 + "-_", 39, 0},
		{"CI=abcde-KEY", base62 + "-_", 20, 30},
		{"MAIL=key-KEY", hex, 32, 0},
		{"SIGNER=0xKEY", hex, 64, 0},
		{"./api --metrics KEY", hex, 40, 0},
		{"VAULT_SECRET_ID=KEY", hex, 32, 0},
		{"./api -v KEY", digits + lower, 32, 5},
		{"BOT=123456789:KEY", base62 + "-_", 35, 0},
		{"STORE=Protocol=https;Account=shop;Shared=KEY==;Suffix=core.example.net", base62 + "+/", 86, 0},
		{`SETTINGS={"mail": "KEY", "region": "north"}`, base62, 32, 0},
		{"HOOK=https://hooks.example.invalid/services/T01/B02/KEY", base62, 24, 5},
		{"HOOK=https://chat.example.invalid/api/webhooks/1234567890123456789/KEY", base62 + "-_", 68, 0},
		{"HOOK=https://chat.example.invalid/bot123456:KEY/send", base62 + "-_", 35, 0},
		{"HOOK=https://hook.example.invalid/KEY.json?wait=true", digits + lower, 32, 5},
		{"HOOK=http://localhost:8065/hooks/KEY", digits + lower, 26, 10},
		{"FUNCTION=https://pay.example.invalid/api/run?code=KEY==&v=2", base62 + "-_", 54, 0},
		{"PING=https://beat.example.invalid/KEY", base62, 12, 80},
		{"PING=https://ping.example.invalid/3f2b8c1e-77aa-4c0d-9e21-KEY", hex, 12, 0},
		{"NODE=wss://chain.example.invalid/v3/KEY", hex, 32, 0},
		{"./api --path /hooks/KEY", base62, 32, 0},
	} {
		random, misses := rand.New(rand.NewPCG(1, 2)), 0
		for range tries {
			key := randomKey(random, c.alphabet, c.length)
			setting := strings.Replace(c.setting, "KEY", key, 1)
			shown := NewRedactor(KeysIn(setting)...).Redact(setting)
			if strings.Contains(shown, key[:minPart]) || strings.Contains(shown, key[c.length-minPart:]) {
				misses++
			}
		}
		t.Logf("%s: %d of %d are shown", c.setting, misses, tries)
		if misses > c.maxMisses {
			t.Errorf("%s: want at most %d", c.setting, c.maxMisses)
		}
	}
}

func TestOrdinaryValuesAreNoKeys(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	generated := strings.NewReplacer("<commit>", randomKey(random, hex, 40), "<digest>", randomKey(random, hex, 64), "<random>", randomKey(random, base62, 24),
		"<uuid>", "3f2b8c1e-77aa-4c0d-9e21-5b1d0c9a7e43", "<temp>", os.TempDir())
	for setting := range strings.Lines(`CACHE=<temp>/<random>/data:{dir}/<random>:./<random>:~/<random>:../../<random>
		./api --config conf/prod-eu1/app.yaml build/libs/billing-1.4.2-SNAPSHOT.jar export-<random>.csv sqlite:///<random>
		SERDE=org.apache.kafka.common.serialization.ByteArrayDeserializer,com.acme.v2.OrderV2Consumer,S3Sha256Base64Encoder
		java -Xmx512m -XX:+UseG1GC -XX:MaxRAMPercentage=75.0 -Dlog4j2.formatMsgNoLookups=true -XX:+HeapDumpOnOutOfMemoryError Log4j2XMLConfiguration
		CIPHERS=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,SCRAM-SHA-512,TLSv1.3 LANG=en_US.UTF-8 HOST=x86_64-conda-linux-gnu
		./api --order <uuid> --from 01ARZ3NDEKTSV4RRFFQ69G5FAV --customer 507f1f77bcf86cd799439011 <commit>
		GITHUB_SHA=<commit> CI_COMMIT=<commit> SOURCE_VERSION=<commit> BUILD_ID=<commit> --rev <commit> -DgitCommit=<commit>
		docker run registry.example.invalid/shop/billing@sha256:<digest> shop/billing:<commit>
		PATTERN=^(orders|refunds)-v[0-9]+$
		MAIL=jkrzysztof.wojcik1987@example.invalid
		APP=1.4.2-rc.1+<commit> MODULE=v0.0.0-20260105120000-3f2b8c1e77aa SINCE=20260105T120000Z UNTIL=2026-01-05T12:00:00.000Z
		BROKERS=pkc-4r087.us-west2.gcp.example.invalid:9092,b-1.shop.x7k2qz9w4jv8r5mt3.kafka.example.invalid:9092
		HOSTNAME=billing-7d9f8b6c5d-x2k4q CONTAINER=3f2b8c1e77aa NODE=ip-10-0-12-201 TYPE=m5d.2xlarge
		API=https://x7k2qz9w4jv8r5mt3.example.invalid/2010-04-01/v1beta1/oauth2/PaymentService/listInvoices?pageSize=100&api-version=2024-02-15
		API=http://localhost:8080/orders/<uuid> CODE=https://git.example.invalid/shop/billing/commit/<commit>
		DB=jdbc:mysql://localhost/shop_2026?useSSL=false&serverTimezone=UTC&rewriteBatchedStatements=true&characterEncoding=utf8mb4
		TOPICS=Zahlungsverarbeitung,przetwarzanieplatnosci,shop.orders.v2.DLQ,customer_0000000000001 IBAN=DE89370400440532013000`) {
		setting = generated.Replace(strings.TrimSpace(setting))
		if keys := KeysIn(setting); keys != nil {
			t.Errorf("%s has the keys %q", setting, keys)
		}
	}
}
