package dbsetup

import (
	"crypto/tls"
	"crypto/x509"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func findAddress(name rune) netip.Addr {
	return netip.AddrFrom4([4]byte{198, 18, 0, byte(name) | 0x20})
}

// A member is a letter, in lower case if it is a learner. The joining machine is N.
func TestMembershipSteps(t *testing.T) {
	for _, tt := range []struct {
		members, removed string
		hasData          bool
		want             string
	}{
		{members: "A", want: "add n"},
		{members: "Ab", want: "promote b, add n"},
		{members: "Ab", removed: "b", want: "remove b, add n"},
		{members: "Ab", removed: "a", want: "promote b, remove a, add n"},
		{members: "ABC", want: "skip"},
		{members: "ABC", removed: "ax", want: "remove a, add n"},
		{members: "ABn", want: "remove n, add n"},
		{members: "ABN", want: "remove n, add n"},
		{members: "An", hasData: true, want: "keep"},
		{members: "AB", hasData: true, want: "add n"},
	} {
		var members []etcdMember
		var removed []netip.Addr
		for _, name := range tt.members {
			members = append(members, etcdMember{addr: findAddress(name), IsLearner: name >= 'a'})
		}
		for _, name := range tt.removed {
			removed = append(removed, findAddress(name))
		}
		var steps []string
		for done := false; !done && len(steps) < 9; {
			action, target := planMembership(members, findAddress('n'), tt.hasData, removed)
			switch i := slices.IndexFunc(members, func(m etcdMember) bool { return m.addr == target.addr }); action {
			case actionPromote:
				members[i].IsLearner = false
			case actionRemove:
				members = slices.Delete(members, i, i+1)
			default:
				done = true
			}
			if action != actionKeep && action != actionSkip {
				action += " " + string(rune(target.addr.As4()[3]))
			}
			steps = append(steps, action)
		}
		if got := strings.Join(steps, ", "); got != tt.want {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
}

func TestCertificates(t *testing.T) {
	c, addr := Cluster{Authority: must.Get(newAuthority())(t)}, findAddress('a')
	ca, roots := must.Get(parseAuthority(c.Authority))(t), must.Get(c.NewClientConfig())(t).RootCAs
	pair, observer := must.Get(issueNodePair(ca, addr))(t), must.Get(newObserver())(t)
	options := x509.VerifyOptions{Roots: roots, DNSName: "db3.sotto.alt", CurrentTime: time.Now().AddDate(100, 0, 0)}
	must.Get(must.Get(tls.X509KeyPair(pair, pair))(t).Leaf.Verify(options))(t)
	if _, err := must.Get(tls.X509KeyPair(observer, observer))(t).Leaf.Verify(x509.VerifyOptions{Roots: roots, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}}); err == nil {
		t.Error("the CA vouches for the observer")
	}
	other := must.Get(parseAuthority(must.Get(newAuthority())(t)))(t)
	if !isNodePair(pair, ca, addr) || isNodePair(pair, ca, findAddress('b')) || isNodePair(pair, other, addr) || isNodePair(nil, ca, addr) {
		t.Error("a pair must be kept only for its CA and address")
	}
}

func TestTemplatesAreFilled(t *testing.T) {
	for _, addr := range []netip.Addr{findAddress('a'), netip.MustParseAddr("2001:db8::1")} {
		config := formatPatroniConfig(addr, 15)
		for _, f := range append(slices.Concat(formatFilterFiles(addr), formatPatroniFiles(addr, 15)), formatConversion(15, 17), formatEtcdUnit(addr), formatPatroniUnit(), formatBootstrap()) {
			if regexp.MustCompile(`@[A-Z_]+@`).MatchString(f.Content) || f.Content == header {
				t.Errorf("%s:\n%s", f.Path, f.Content)
			}
		}
		var parsed struct{ PostgreSQL struct{ Listen string } }
		must.Succeed(t, yaml.Unmarshal([]byte(config.Content), &parsed))
		if listen, _ := netip.ParseAddrPort(parsed.PostgreSQL.Listen); listen.Addr() != addr {
			t.Errorf("PostgreSQL listens on %q", parsed.PostgreSQL.Listen)
		}
	}
}
