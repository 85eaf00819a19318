package auth

import (
	"slices"
	"testing"
	"time"
)

func TestUserNameOrders(t *testing.T) {
	a, err := New(Config{Realm: "example.org", Secrets: []Secret{NewSecret("secret")}})
	if err != nil {
		t.Fatal(err)
	}
	for username, want := range map[string]string{ // "" if refused
		"2000:ann": "ann", "ann:2000": "ann", "@ann:example.org:2000": "@ann:example.org", "2000:@ann:example.org": "@ann:example.org",
		"ann:500": "", "500:2000": "", "500:ann:2000": "", "-5:2000": "", "99999999999999999999:2000": "", "ann": "", "ann:": "", ":2000": "",
	} {
		found, _ := a.Candidates(nil, username, MD5, time.Unix(1000, 0), false)
		if got := append(found, Candidate{})[0].User; got != want {
			t.Errorf("%q is user %q, want %q", username, got, want)
		}
	}
}

func TestHashedPassword(t *testing.T) {
	const hashed = "0x67607241bd34847b2dda7a73e88beda0"
	a, err := New(Config{Realm: "example.org", Users: []User{{Name: "ann", Password: NewSecret(hashed)}}})
	if err != nil || !a.NewNonces().RequiresMD5() {
		t.Fatal(err)
	}
	found, _ := a.Candidates(nil, "ann", MD5, time.Now(), false)
	for password, want := range map[string]bool{"pw": true, hashed: true, "other": false} {
		key := NewKey("ann", "example.org", password, MD5)
		if slices.ContainsFunc(found, func(c Candidate) bool { return slices.Equal(c.Key.secret.b, key.secret.b) }) != want {
			t.Errorf("password %q: want accepted = %t", password, want)
		}
	}
}
