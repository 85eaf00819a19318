package gateway

import (
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/feature/sip/prompt"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/feature/sip/ua"
)

func TestDisplayName(t *testing.T) {
	for _, tt := range []struct{ user, language, want string }{
		{"+14155550123", "en", "•••• 0123"},
		{"090-1234-5678", "ja", "•••• 5678"},
		{"12345", "en", "•••• 45"},
		{"tel4155550123x", "en", "•••• 0123"},
		{"2001", "en", "2001"},
		{"alice", "en", "alice"},
		{"a\r\nb\u202e", "en", "ab"},
		{"ああああああああああああああああああああああ", "en", "ああああああああああああああああああああ"},
		{"", "en", "Anonymous"},
		{" \t", "ja", "非通知"},
	} {
		if got := displayName(tt.user, tt.language); got != tt.want {
			t.Errorf("displayName(%q) = %q, want %q", tt.user, got, tt.want)
		}
	}
}

func TestReadCode(t *testing.T) {
	library, err := prompt.Load("")
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		keys, want string
		after      time.Duration
	}{
		{"12345678901", "1234567890", 0},
		{"#12#", "12", 0},
		{"99*1A2#", "12", 0},
		{"123", "123", keyTimeout},
		{"", "", entryTimeout}, // no media clock plays the prompt
	} {
		synctest.Test(t, func(t *testing.T) {
			keys := make(chan byte, queuedKeys)
			for _, key := range []byte(tt.keys) {
				keys <- key
			}
			player, start := library.NewPlayer("en", 8000), time.Now()
			player.Play(prompt.EnterCode)
			if got := readDigits(t.Context(), keys, player, codeDigits); got != tt.want || time.Since(start) != tt.after {
				t.Errorf("keys %q: %q after %v, want %q after %v", tt.keys, got, time.Since(start), tt.want, tt.after)
			}
		})
	}
}

func TestKeysSentBothWaysCountOnce(t *testing.T) {
	methods := map[byte]keyMethod{'r': viaRTP, 'i': viaINFO, 't': viaTones}
	for sent, want := range map[string]string{
		"i1r1i2r2": "12", "t1t1t2": "112", "t1i1t1i1t2i2": "112", "r1t1r1t1": "11", "t5r1r2": "512",
	} {
		var f keyFilter
		var got string
		for i := 0; i < len(sent); i += 2 {
			if f.accept(methods[sent[i]], sent[i+1], time.Unix(1e9, 0)) {
				got += string(sent[i+1])
			}
		}
		if got != want {
			t.Errorf("%s: keys %q, want %q", sent, got, want)
		}
	}
}

func TestGuessBudgets(t *testing.T) {
	l, now, codes := newGuessLimiter(), time.Unix(1e9, 0), 0
	// guess returns how many of count new codes were allowed.
	guess := func(g guesser, count int) (allowed int) {
		for range count {
			if l.allow(g, now) {
				codes++
				allowed++
				l.charge(g, fmt.Sprint(codes), now)
			}
		}
		return allowed
	}
	expect := func(what string, got, want int) {
		t.Helper()
		if got != want {
			t.Errorf("%s: %d guesses, want %d", what, got, want)
		}
	}
	alice, bob := guesser{"trunk a", "+1"}, guesser{"trunk a", "+2"}
	expect("a caller", guess(alice, 100), 9)
	now = now.Add(5 * time.Minute)
	expect("five minutes later", guess(alice, 100), 1)
	for range 100 {
		l.charge(bob, "stale", now)
	}
	expect("a caller who repeats one code", guess(bob, 100), 8)

	now = now.Add(time.Hour)
	expect("callers who withhold their numbers", guess(guesser{"trunk a", ""}, 1000), 300)
	expect("a new caller on that trunk", guess(guesser{"trunk a", "+3"}, 100), 1)
	expect("a caller on another trunk", guess(guesser{"trunk b", "+3"}, 100), 9)
	for i := range 10000 {
		guess(guesser{"trunk a", fmt.Sprint("forged", i)}, 1)
	}
	now = now.Add(2 * time.Minute)
	expect("after an attack", guess(guesser{"trunk a", "+4"}, 100), 9)
}

func TestRefusalLogIsBounded(t *testing.T) {
	var l logLimiter
	now, lines := time.Unix(1e9, 0), 0
	for range 1000 {
		if _, ok := l.allow(now); ok {
			lines++
		}
	}
	if suppressed, ok := l.allow(now.Add(time.Second)); lines != 50 || !ok || suppressed != 950 {
		t.Errorf("%d lines, then %v with %d suppressed", lines, ok, suppressed)
	}
}

func TestCallLimits(t *testing.T) {
	table, g := newCallTable(20), &Gateway{log: slog.New(slog.DiscardHandler)}
	var calls []*call
	fill := func(source func(int) netip.Addr, want int, wantErr error) {
		t.Helper()
		for i := 0; ; i++ {
			c := g.newCall(store.CDR{})
			if err := table.add(c, source(i)); err != nil {
				if i != want || !errors.Is(err, wantErr) {
					t.Errorf("%d calls and then %v, want %d and %v", i, err, want, wantErr)
				}
				return
			}
			calls = append(calls, c)
		}
	}
	fill(func(int) netip.Addr { return netip.MustParseAddr("198.18.0.1") }, 9, errSourceFull)
	fill(func(i int) netip.Addr { return netip.AddrFrom4([4]byte{198, 18, 1, byte(i)}) }, 9, errGatewayFull)
	fill(func(int) netip.Addr { return netip.Addr{} }, 2, errGatewayFull)

	one := store.Trunk{Name: "one", MaxCalls: 1}
	if table.assignTrunk(calls[0], one) != nil || !errors.Is(table.assignTrunk(calls[1], one), errTrunkFull) ||
		table.assignTrunk(calls[0], store.Trunk{Name: "other"}) != nil || table.assignTrunk(calls[1], one) != nil {
		t.Error("the trunk's limit does not follow its calls")
	}
	for _, c := range calls {
		table.remove(c)
		table.remove(c)
	}
	if len(table.byID)+len(table.onTrunk) != 0 {
		t.Errorf("left over: %v, %v", table.byID, table.onTrunk)
	}
	table.close()
	fill(func(int) netip.Addr { return netip.Addr{} }, 0, errStopping)
}

func TestIdentifyTrunk(t *testing.T) {
	networks := func(text string) []netip.Prefix { return []netip.Prefix{netip.MustParsePrefix(text)} }
	set := newTrunkSet(&store.Snapshot{Trunks: []store.Trunk{
		{Name: "anywhere", Networks: networks("0.0.0.0/0"), InboundUsername: "any"},
		{Name: "disabled", Networks: networks("198.19.0.0/24"), Disabled: true},
		{Name: "digest", Networks: networks("198.18.0.0/16"), InboundUsername: "pbx"},
		{Name: "mutual", Transport: "tls", ClientName: "carrier.example"},
		{Name: "narrow", Networks: networks("198.18.1.0/24")},
		{Name: "outbound", Address: "198.19.1.1"},
		{Name: "secure", Networks: networks("198.18.2.0/24"), Transport: "tls"},
		{Name: "wide", Networks: networks("198.18.0.0/16")},
	}}, nil, nil)
	peer := func(addr string, transport ua.Transport) ua.Peer {
		return ua.Peer{Addr: netip.AddrPortFrom(netip.MustParseAddr(addr), 5060), Transport: transport}
	}
	for _, tt := range []struct {
		addr      string
		transport ua.Transport
		want      string
	}{
		{"198.18.1.1", ua.UDP, "narrow"},
		{"::ffff:198.18.1.1", ua.TLS, "narrow"},
		{"198.18.2.1", ua.TLS, "secure"},
		{"198.18.2.1", ua.UDP, "wide"},
		{"198.19.0.1", ua.UDP, ""},
		{"198.19.1.1", ua.TLS, ""},
	} {
		p, got := peer(tt.addr, tt.transport), ""
		if found := set.identify(&ua.Invite{Peer: p}, &store.Snapshot{}); found != nil {
			got = found.Name
		}
		if trusted := set.isTrusted(p.Addr.Addr()); got != tt.want || trusted != (tt.want != "") {
			t.Errorf("%s over %s: trunk %q, trusted %v; want %q", tt.addr, tt.transport, got, trusted, tt.want)
		}
	}
	outside := peer("198.19.0.1", ua.UDP)
	if set.findByUsername("pbx", outside) != nil || set.findByUsername("", outside) != nil || set.findByUsername("any", outside) == nil {
		t.Error("a user name must count only within its trunk's networks")
	}
}

func TestPublicAddress(t *testing.T) {
	for _, tt := range []struct {
		public, peer string
		advertised   bool
	}{
		{"203.0.113.1", "198.51.100.1", true},
		{"203.0.113.1", "10.0.0.1", false},
		{"203.0.113.1", "2001:db8::1", false},
		{"192.168.0.2", "192.168.0.9", true}, // a container with published ports
		{"192.168.0.2", "127.0.0.1", false},
	} {
		n := Network{PublicAddress: netip.MustParseAddr(tt.public)}
		if got := n.publicAddressFor(netip.MustParseAddr(tt.peer)); got.IsValid() != tt.advertised {
			t.Errorf("%s toward %s: %v", tt.public, tt.peer, got)
		}
	}
}

func TestClassifyDialError(t *testing.T) {
	for _, tt := range []struct {
		err  ua.StatusError
		rang bool
		want phonelink.Reason
	}{
		{ua.StatusError{Status: 486}, false, phonelink.Busy},
		{ua.StatusError{Status: 603}, true, phonelink.Declined},
		{ua.StatusError{Status: 404}, false, phonelink.InvalidNumber},
		{ua.StatusError{Status: 408}, true, phonelink.NoAnswer},
		{ua.StatusError{Status: 408}, false, phonelink.Unavailable},
		{ua.StatusError{Status: 503, Err: errors.New("connection refused")}, false, phonelink.Unavailable},
	} {
		if got := classifyDialError(&tt.err, tt.rang); got.refusal != tt.want || got.status != tt.err.Status {
			t.Errorf("%d: %+v, want %s", tt.err.Status, got, tt.want)
		}
	}
}

func TestPublicAddressFollowsHost(t *testing.T) {
	parse := netip.MustParseAddr
	current := []netip.Addr{parse("2001:db8::5"), parse("203.0.113.1")}
	n := Network{ListHostAddresses: func() []netip.Addr { return current }}
	expect := func(peer string, want netip.Addr) {
		t.Helper()
		if got := n.publicAddressFor(parse(peer)); got != want {
			t.Errorf("toward %s: got %v, want %v", peer, got, want)
		}
	}
	expect("2001:db8::1", current[0])
	expect("198.51.100.1", current[1])
	expect("10.0.0.1", netip.Addr{})
	expect("100.64.0.1", netip.Addr{})
	current = []netip.Addr{parse("203.0.113.2")}
	expect("198.51.100.1", current[0])
	n.PublicAddress = parse("203.0.113.3")
	expect("198.51.100.1", n.PublicAddress)
}
