package main

import (
	"crypto/rand"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
)

// api-talkative is api-forward with a debug log, which has each credential. Its other routes write nothing that a fault can hit.
func init() {
	designs["api-talkative"] = func() {
		route("POST /login", http.StatusOK, func(r *http.Request) (any, error) {
			form, err := io.ReadAll(r.Body)
			tokens := map[string]string{"entry": "s3cret0" + rand.Text(), "renewal": "s3cret0" + rand.Text(), "greeting": "welcome"}
			log.Printf("login %s %s %v", r.URL.RawQuery, form, tokens)
			return tokens, err
		})
		route("POST /notes", http.StatusCreated, func(*http.Request) (any, error) {
			return "noted", os.WriteFile(os.Getenv("NOTES"), []byte("a note\n"), 0o600)
		})
		http.HandleFunc("POST /endless", func(w http.ResponseWriter, r *http.Request) {
			log.Print("endless ", r.URL.RawQuery)
			for err := error(nil); err == nil; {
				_, err = fmt.Fprintf(w, "%65536s", "")
			}
		})
		apiForward()
	}
}
