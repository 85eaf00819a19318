package webhook

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestVerify(t *testing.T) {
	secret, _ := ParseSecret(NewSecret([32]byte{1}))
	other, _ := ParseSecret(NewSecret([32]byte{2}))
	for name, c := range map[string]struct {
		secret   Secret
		age      time.Duration
		id, body string
	}{
		"valid": {secret, 0, "1", "{}"}, "another secret": {other, 0, "1", "{}"}, "no secret": {Secret{}, 0, "1", "{}"},
		"old": {secret, time.Hour, "1", "{}"}, "future": {secret, -time.Hour, "1", "{}"},
		"another ID": {secret, 0, "2", "{}"}, "another body": {secret, 0, "1", "{ }"},
	} {
		at := time.Now().Add(-c.age)
		header := http.Header{
			"Webhook-Id": {c.id}, "Webhook-Timestamp": {strconv.FormatInt(at.Unix(), 10)}, "Webhook-Signature": {"v1,rotated " + secret.Sign("1", at, []byte("{}"))},
		}
		if err := c.secret.Verify(header, []byte(c.body)); (err == nil) != (name == "valid") {
			t.Errorf("%s: Verify = %v", name, err)
		}
	}
}

// The example of the specification (Standard Webhooks 1.0.0, Signature scheme), and a secret that is in no print.
func TestSignature(t *testing.T) {
	s, err := ParseSecret("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw\n")
	if err != nil {
		t.Fatal(err)
	}
	got := s.sign("msg_p5jXN8AQM9LWM0D4loKWxJek", "1614265330", []byte(`{"test": 2432232314}`))
	if want := "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE="; got != want {
		t.Errorf("signature %s, want %s", got, want)
	}
	if text := fmt.Sprintf("%v %+v %#v", s, s, struct{ Secret Secret }{s}); strings.Contains(text, "49 242 144") {
		t.Errorf("the secret is printed: %s", text)
	}
	for _, bad := range []string{"", "whsec_", "MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw", "whsec_c2hvcnQ=", "whsec_%"} {
		if _, err := ParseSecret(bad); err == nil {
			t.Errorf("%q is taken", bad)
		}
	}
}
