package ua

import (
	"bytes"
	"context"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/icholy/digest"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
	"github.com/sotto-edge/sotto/test/lab/must"
)

const (
	silence = 0
	// reachesHandler is the status with which the test's handler refuses a valid INVITE.
	reachesHandler = 486
)

// tortureOutcomes holds the final response to each message of RFC 4475.
var tortureOutcomes = map[string]int{
	// RFC 4475 §3.1.1: valid messages.
	"wsinv":   481, // its To tag names no dialog
	"intmeth": 501, "esc01": reachesHandler, "escnull": 401, "esc02": 501, "lwsdisp": 200,
	"longreq": reachesHandler, "dblreq": 401, "semiuri": 200, "transports": 200,
	"mpart01":  405, // MESSAGE
	"unreason": silence, "noreason": silence,
	// RFC 4475 §3.1.2: invalid messages.
	"badinv01": 400, "clerr": 400, "ncl": 400, "scalar02": 400, "scalarlg": silence, "quotbal": 400,
	"ltgtruri": 400, "lwsruri": 400, "lwsstart": 400, "trws": 400, "escruri": 400,
	"baddate":  reachesHandler, // the agent does not use Date
	"regbadct": 400, "badaspec": 400, "baddn": 400, "badvers": 505, "mismatch01": 400,
	"mismatch02": 400, "bigcode": silence,
	// RFC 4475 §3.2: transaction layer.
	"badbranch": 200, // matched by the rules of RFC 2543
	// RFC 4475 §3.3: application layer.
	"insuf": 400, "unkscm": 416, "novelsc": 416, "unksm2": 400, "bext01": 420, "invut": 415,
	"regaut01": 401, "multi01": 400, "mcl01": 400, "bcast": silence, "zeromf": 200,
	"cparam01": 401, "cparam02": 401, "regescrt": 401, "sdp01": 406,
	// RFC 4475 §3.4: backward compatibility.
	"inv2543": reachesHandler,
}

func readTorture(t testing.TB, name string) []byte {
	t.Helper()
	data, err := os.ReadFile(filepath.Join("testdata", "rfc4475", name+".dat"))
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// The source is untrusted and no call is answered, so the agent sends only to the test's socket.
func TestTortureMessages(t *testing.T) {
	files, _ := filepath.Glob("testdata/rfc4475/*.dat")
	if len(files) != 49 || len(tortureOutcomes) != 49 {
		t.Fatalf("%d files and %d outcomes, want 49", len(files), len(tortureOutcomes))
	}
	for name, want := range tortureOutcomes {
		for _, transport := range []Transport{UDP, TCP} {
			t.Run(name+"/"+string(transport), func(t *testing.T) {
				a := startAgent(t, Config{
					AnswerOptions: answerAll, Accounts: anyAccount,
					Handler: func(inv *Invite) { inv.Reject(Rejection{Status: reachesHandler}) },
				})
				p := connectPeer(t, a, transport)
				data, want := readTorture(t, name), want
				if transport == TCP {
					switch name {
					case "clerr", "baddn": // incomplete on a stream
						p.write(data)
						_ = p.conn.(interface{ CloseWrite() error }).CloseWrite()
						p.expectClose()
						return
					case "dblreq": // two requests on a stream
						data, _, _ = bytes.Cut(data, []byte("INVITE sip:"))
					case "inv2543": // a stream requires Content-Length
						want = 400
					}
				}
				p.write(data)
				if want != silence {
					res := p.expect(want)
					if name == "bext01" {
						wantHeader(t, res, "Unsupported", "nothingSupportsThis, nothingSupportsThisEither")
					}
					if name == "longreq" && len(res.List("Via")) != 34 {
						t.Errorf("the response has %d Via headers, want 34", len(res.List("Via")))
					}
				}
				if transport == TCP && slices.Contains([]string{"ncl", "mcl01", "inv2543"}, name) {
					p.expectClose()
				} else {
					p.expectSilence()
				}
				wantMalformed := want == 400 && name != "unksm2" && name != "regbadct" || want == 505 || name == "bigcode" || name == "scalarlg"
				if got := a.Stats().Malformed; (got == 1) != wantMalformed {
					t.Errorf("Malformed = %d", got)
				}
			})
		}
	}
}

func anyAccount(context.Context, string) (Account, bool) { return Account{Password: "secret"}, true }

// authorize returns the Authorization line that answers a challenge.
func authorize(t testing.TB, res *sipmsg.Message, username, password string, count int) string {
	t.Helper()
	challenge, err := digest.ParseChallenge(res.Get("WWW-Authenticate"))
	if err != nil {
		t.Fatal(err)
	}
	return "Authorization: " + must.GetOrPanic(digest.Digest(challenge, digest.Options{
		Method: res.Method, URI: "sip:gateway.test", Username: username, Password: password, Count: count,
	})).String()
}

// RFC 4475 §3.3.12, RFC 4475 §3.3.13 and RFC 4475 §3.3.14 prescribe the bindings.
func TestTortureRegistrations(t *testing.T) {
	for name, want := range map[string]string{
		"cparam01": "<sip:+19725552222@gw1.example.net>;unknownparam;expires=3600",
		"cparam02": "<sip:+19725552222@gw1.example.net;unknownparam>;expires=3600",
		"regescrt": "<sip:user@example.com?Route=%3Csip:sip.example.com%3E>;expires=3600",
	} {
		p := connectPeer(t, startAgent(t, Config{Accounts: anyAccount}), UDP)
		m := must.GetOrPanic(sipmsg.Parse(readTorture(t, name)))
		p.write(m.Marshal())
		p.write(addLines(m, []string{authorize(t, p.expect(401), m.To.URI.User(), "secret", 1), "CSeq: " + formatCSeq(m.CSeq+1, "REGISTER")}).Marshal())
		wantHeader(t, p.expect(200), "Contact", want)
	}
}

func TestTortureValues(t *testing.T) {
	m := must.GetOrPanic(sipmsg.Parse(readTorture(t, "wsinv")))
	if m.To.Tag() != "1918181833n" || m.From.Tag() != "98asjd8" || m.From.Name != `J Rosenberg \"` || m.CSeq != 9 ||
		m.Via.String() != "SIP/2.0/UDP 192.0.2.2;branch=390skdjuw" || len(m.List("Via")) != 3 || len(m.Body) != 150 {
		t.Errorf("wsinv: %+v", m)
	}
	for name, want := range map[string]string{"esc01": "sips:user@example.com", "semiuri": "user"} {
		if got := must.GetOrPanic(sipmsg.Parse(readTorture(t, name))).URI.User(); got != want {
			t.Errorf("%s: user %q, want %q", name, got, want)
		}
	}
	if m := must.GetOrPanic(sipmsg.Parse(readTorture(t, "intmeth"))); newIdentity(m.To).Name != "BEL: NUL: DEL:" {
		t.Errorf("intmeth: display name %q", newIdentity(m.To).Name)
	}
	if m := must.GetOrPanic(sipmsg.Parse(readTorture(t, "mpart01"))); len(m.Body) != 553 {
		t.Errorf("mpart01: %d bytes of body", len(m.Body))
	}
}

type logBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *logBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *logBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

func TestLogIsSampledAndOmitsUserParts(t *testing.T) {
	var log logBuffer
	a := startAgent(t, Config{Trusted: trustAll, Log: slog.New(slog.NewTextHandler(&log, nil))})
	p := connectPeer(t, a, TCP)
	const count = 200
	for range count {
		p.request("INVITE", 400, "To: <sip:9876543210@gateway.test")
	}
	lines := strings.Count(log.String(), "\n")
	if lines < logBurst || lines > count/4 || strings.Contains(log.String(), "9876543210") || !strings.Contains(log.String(), "invalid To") {
		t.Errorf("%d lines:\n%s", lines, log.String())
	}
	if got := a.Stats().Malformed; got != count {
		t.Errorf("Malformed = %d, want %d", got, count)
	}
}

// FuzzRequest runs the parsers of headers and bodies that the agent applies to a request. It opens
// no socket.
func FuzzRequest(f *testing.F) {
	for name := range tortureOutcomes {
		f.Add(readTorture(f, name))
	}
	f.Add([]byte("INFO sip:a SIP/2.0\r\nReason: Q.850;cause=16;text=\"a\"\r\nAuthorization: Digest realm=\"sotto\", nc=1\r\nWWW-Authenticate: Digest qop=\"auth\"\r\n\r\nSignal=1\r\n"))
	v := &verifier{agent: &Agent{cfg: Config{Realm: "sotto"}}}
	f.Fuzz(func(t *testing.T, data []byte) {
		m, _ := sipmsg.Parse(data)
		findSDP(m)
		parseDigit("application/dtmf-relay", m.Body)
		parseReason(m)
		parseSeconds(m.Get("Expires"))
		parseContactChanges(m)
		requestsPrivacy(m)
		if id := findIdentity(m, "From"); id.Name != sipmsg.Printable(id.Name) || id.User != sipmsg.Printable(id.User) {
			t.Errorf("identity %+v is not printable", id)
		}
		if c := v.findCredentials(m); c != nil && (isValidResponse(c, m.Method, "secret") || v.isValidNonce(c.Nonce, netip.IPv6Loopback())) {
			t.Error("the credentials were accepted")
		}
		var state DialogState
		state.applyResponse(m)
		req := state.newRequest("BYE", 1)
		m.Status = 401
		if z := (authorizer{credentials: Credentials{"u", "p"}}); z.acceptChallenge(m) {
			z.addCredentials(req)
		}
		if got := bytes.Count(req.Marshal(), []byte("\n")); got != len(req.Fields)+3 {
			t.Errorf("the request has %d lines for %d headers", got, len(req.Fields))
		}
	})
}
