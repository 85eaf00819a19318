package content

import (
	"strconv"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

func expectCode(t *testing.T, name string, err error, code string) {
	t.Helper()
	if code == "" && err != nil || code != "" && !contentlink.HasCode(err, code) {
		t.Errorf("%s: got %v, want the code %q", name, err, code)
	}
}

// Row S4.
func TestChannelKeyMustBePrivate(t *testing.T) {
	now, uri := time.Now(), kmswire.URI{Host: "example.org"}
	for name, c := range map[string]struct {
		creator string
		members []string
		keys    int
		age     time.Duration
		code    string
	}{
		"private":               {"u_alice", []string{"u_alice"}, 1, time.Hour, ""},
		"qualified names":       {"u_alice@example.org", []string{"u_alice@example.org"}, 1, 0, ""},
		"another's channel":     {"u_bob", []string{"u_bob"}, 1, 0, wire.CodeForbidden},
		"created by another":    {"u_bob", []string{"u_alice"}, 1, 0, wire.CodeForbidden},
		"shared":                {"u_alice", []string{"u_alice", "u_bob"}, 1, 0, wire.CodeStaleChannel},
		"a member has left":     {"u_alice", []string{"u_alice"}, 2, 0, wire.CodeStaleChannel},
		"expired":               {"u_alice", []string{"u_alice"}, 1, 13 * time.Hour, wire.CodeStaleChannel},
		"another domain's user": {"u_alice", []string{"u_alice@example.net"}, 1, 0, wire.CodeForbidden},
	} {
		resource := kmswire.Resource{URI: uri, Keys: make([]kmswire.URI, c.keys)}
		for _, id := range c.members {
			resource.Authorizations = append(resource.Authorizations, kmswire.Authorization{AuthID: id})
		}
		expectCode(t, name, checkChannel(kmswire.Key{URI: uri, User: c.creator, Created: now.Add(-c.age)}, resource, "u_alice@example.org", now), c.code)
	}
}

func TestRequestGuard(t *testing.T) {
	var guard requestGuard
	now := time.Now()
	admit := func(account, id, code string) func() {
		t.Helper()
		release, err := guard.admit(account, id, now)
		expectCode(t, account+" "+id, err, code)
		return release
	}
	admit("alice", "first", "")()
	for i := range maxActiveRequests {
		admit("alice", strconv.Itoa(i), "")
	}
	admit("alice", "one too many", wire.CodeRateLimited)
	admit("bob", "first", "")()
	now = now.Add(2 * wire.MaxRequestDelay) // the longest time for which one request can be valid
	admit("alice", "first", wire.CodeConflict)
	now = now.Add(2 * time.Minute)
	if admit("carol", "first", ""); guard.accounts["bob"] != nil {
		t.Error("an idle account is remembered")
	}
}
