package upstream_test

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/fencepostmq/fencepost/internal/gateway/upstream"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// TestOAuth gets a token from an identity provider and authenticates with it.
func TestOAuth(t *testing.T) {
	encode := base64.RawURLEncoding.EncodeToString
	provider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		id, secret, _ := r.BasicAuth()
		if secret != "secret" || r.FormValue("grant_type") != "client_credentials" || r.FormValue("scope") != "kafka" {
			w.WriteHeader(http.StatusUnauthorized)
			fmt.Fprint(w, `{"error": "invalid_client"}`)
			return
		}
		claims := fmt.Sprintf(`{"sub":%q,"exp":32503680000}`, id)
		fmt.Fprintf(w, `{"access_token": "%s.%s.", "token_type": "bearer"}`, encode([]byte(`{"alg":"none"}`)), encode([]byte(claims)))
	}))
	t.Cleanup(provider.Close)
	b := kafkatest.RunT(t, kafkatest.SASL("app", ""))
	common := "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.token.endpoint.url=" + provider.URL + "\n"
	for _, c := range []struct{ name, properties, problem string }{
		{"librdkafka", "sasl.oauthbearer.method=oidc\nsasl.oauthbearer.client.id=app\nsasl.oauthbearer.client.secret=secret\nsasl.oauthbearer.scope=kafka", ""},
		{"Java", `sasl.jaas.config=OAuthBearerLoginModule required clientId="app" clientSecret="secret" scope="kafka" extension_logicalCluster="lkc-1";`, ""},
		{"a wrong secret", `sasl.jaas.config=OAuthBearerLoginModule required clientId="app" clientSecret="wrong" scope="kafka";`, "no token for OAUTHBEARER: 401 Unauthorized invalid_client"},
	} {
		t.Run(c.name, func(t *testing.T) {
			config, err := upstream.Read(write(t, "client.properties", common+c.properties), b.Addr())
			if err != nil {
				t.Fatal(err)
			}
			cl, _, err := config.Connect(t.Context())
			if err == nil {
				cl.Close()
			}
			checkError(t, err, c.problem, "sasl.oauthbearer")
		})
	}
}
