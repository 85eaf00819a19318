//go:build linux

package installtest

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

const forbiddenWord = "vexmoor"

// startDLPProvider adds a provider that checks the signature, and deletes messages with forbiddenWord.
func startDLPProvider(t *testing.T, d *drill) {
	var key atomic.Value
	provider := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // a truncated body fails the signature
		mac := hmac.New(sha256.New, key.Load().([]byte))
		fmt.Fprintf(mac, "%s.%s.%s", r.Header.Get("Webhook-Id"), r.Header.Get("Webhook-Timestamp"), body)
		switch {
		case r.Header.Get("Webhook-Signature") != "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)):
			w.WriteHeader(http.StatusUnauthorized)
		case strings.Contains(string(body), forbiddenWord):
			fmt.Fprint(w, `{"action": "delete", "rule": "code-name"}`)
		default:
			fmt.Fprint(w, `{"action": "allow"}`)
		}
	}))
	t.Cleanup(provider.Close)
	roots := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: provider.Certificate().Raw})
	out := d.machine.run(fmt.Sprintf("echo '%s' > /root/dlp.pem; sotto content dlp set acme %s --may-delete --roots /root/dlp.pem", roots, provider.URL))
	secret := strings.TrimPrefix(regexp.MustCompile(`whsec_\S+`).FindString(out), "whsec_")
	key.Store(must.Get(base64.StdEncoding.DecodeString(secret))(t))
}

// sendRequest returns the body of a successful response.
func sendRequest(t *testing.T, c *http.Client, method, url, bearer, body string) string {
	t.Helper()
	request := must.Get(http.NewRequestWithContext(must.Context(t), method, url, strings.NewReader(body)))(t)
	if bearer != "" {
		request.Header.Set("Authorization", "Bearer "+bearer)
		request.Header.Set("Content-Type", "application/json")
	}
	response := must.Get(c.Do(request))(t)
	defer response.Body.Close()
	text := must.Get(io.ReadAll(response.Body))(t)
	if response.StatusCode >= http.StatusMultipleChoices {
		t.Fatalf("%s %s: %s: %s", method, url, response.Status, text)
	}
	return string(text)
}
