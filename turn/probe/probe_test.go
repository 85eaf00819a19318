package probe

import (
	"bufio"
	"bytes"
	"fmt"
	"testing"

	"github.com/sotto-edge/sotto/internal/net/stun"
)

var targetCases = map[string]string{
	"turn":                         "[{turn 3478 udp true} {turn 3478 tcp true} {turn 5349 tls true} {turn 5349 dtls true}]",
	"::1":                          "[{::1 3478 udp true} {::1 3478 tcp true} {::1 5349 tls true} {::1 5349 dtls true}]",
	"a.test:443":                   "[{a.test 443 udp false} {a.test 443 tcp false}]",
	"turn:[::1]":                   "[{::1 3478 udp false}]",
	"TURN:a.test:80?transport=TCP": "[{a.test 80 tcp false}]",
	"turns:a.test":                 "[{a.test 5349 tls false}]",
	"turns:a.test?transport=udp":   "[{a.test 5349 dtls false}]",
	"turn:a.test?transport=sctp":   "[]",
	"https://a.test":               "[]",
	"stun:a.test:3478":             "[]",
	"a.test:0":                     "[]",
	"":                             "[]",
}

func TestParseTargets(t *testing.T) {
	for text, want := range targetCases {
		if got, err := ParseTargets(text); fmt.Sprint(got) != want || (err != nil) != (want == "[]") {
			t.Errorf("%q: got %v, error %v; want %s", text, got, err, want)
		}
	}
}

func FuzzParseTargets(f *testing.F) {
	for text := range targetCases {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if got, err := ParseTargets(text); err == nil && (got[0].Host == "" || got[0].Port == 0) {
			t.Errorf("%q: %v", text, got)
		}
	})
}

func FuzzReadFrame(f *testing.F) {
	b := stun.Append(nil, stun.NewType(methodAllocate, stun.ClassSuccess), stun.TxID{})
	f.Add(append(b.End(nil, false), "\x40\x00\x00\x01a\x00\x00\x00HTTP/1.1 400"...))
	f.Fuzz(func(t *testing.T, input []byte) {
		c := client{stream: bufio.NewReaderSize(bytes.NewReader(input), maxFrame)}
		for frame, err := c.readFrame(); err == nil; frame, err = c.readFrame() {
			if len(frame) < 4 || !bytes.HasPrefix(input, frame) {
				t.Fatalf("frame %x of %x", frame, input)
			}
			input = input[len(frame):]
			if m := new(stun.Message); m.Parse(frame) == nil {
				getAddress(m, attrRelayedAddress)
			}
		}
	})
}
