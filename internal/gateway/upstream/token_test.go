package upstream_test

import (
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/gateway/upstream"
)

// TestTokens has a provider with a CA of its own, which sends no expires_in. The client id is the lifetime of the token.
func TestTokens(t *testing.T) {
	var issued atomic.Int32
	provider := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		id, _, _ := r.BasicAuth()
		lifetime, err := time.ParseDuration(id)
		if err != nil {
			w.WriteHeader(http.StatusUnauthorized)
			fmt.Fprint(w, `{"error": "invalid_client", "error_description": "hunter2 is wrong"}`)
			return
		}
		issued.Add(1)
		claims := fmt.Appendf(nil, `{"exp":%d}`, time.Now().Add(lifetime).Unix())
		fmt.Fprintf(w, `{"access_token": "e30.%s."}`, base64.RawURLEncoding.EncodeToString(claims))
	}))
	provider.Config.ErrorLog = log.New(io.Discard, "", 0)
	provider.StartTLS()
	defer provider.Close()
	ca := filepath.ToSlash(write(t, "ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: provider.Certificate().Raw}))))
	authenticateTwice := func(id, properties string) (tokens int32, err error) {
		config, err := upstream.Parse("f", []byte("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.client.secret=hunter2\n"+
			"sasl.oauthbearer.token.endpoint.url="+provider.URL+"/token?key=hunter2\nsasl.oauthbearer.client.id="+id+"\n"+properties))
		for i := 0; i < 2 && err == nil; i++ {
			_, _, err = config.SASL.Authenticate(t.Context(), "kafka-1")
		}
		if err != nil && strings.Contains(err.Error(), "hunter2") {
			t.Errorf("the error has the secret: %v", err)
		}
		return issued.Swap(0), err
	}
	if tokens, err := authenticateTwice("1h", "https.ca.location="+ca); tokens != 1 || err != nil {
		t.Errorf("a token that lasts: got %d tokens, %v", tokens, err)
	}
	if tokens, err := authenticateTwice("1s", `sasl.jaas.config=OAuthBearerLoginModule required ssl.truststore.type="PEM" ssl.truststore.location="`+ca+`";`); tokens != 2 || err != nil {
		t.Errorf("a token that expires: got %d tokens, %v", tokens, err)
	}
	_, err := authenticateTwice("1h", "")
	checkError(t, err, "unknown authority", "https.ca.location")
	_, err = authenticateTwice("nobody", "https.ca.location="+ca)
	checkError(t, err, "401 Unauthorized invalid_client", "sasl.oauthbearer")
}
