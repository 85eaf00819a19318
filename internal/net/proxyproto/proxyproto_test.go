package proxyproto

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"strings"
	"testing"
)

const (
	addressesV4 = "\xc6\x12\x01\x07\xc6\x12\x00\x01\x30\x39\x0d\x96"
	addressV6   = "\x20\x01\x0d\xb8\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x07"
	noClient    = "invalid AddrPort"
)

// headers maps a header to its client, or to "" if it is invalid.
var headers = map[string]string{
	"PROXY TCP4 198.18.1.7 198.18.0.1 12345 3478\r\n":   "198.18.1.7:12345",
	"PROXY TCP6 2001:db8::7 2001:db8::1 12345 3478\r\n": "[2001:db8::7]:12345",
	"PROXY TCP6 ::ffff:198.18.1.7 ::1 12345 3478\r\n":   "198.18.1.7:12345",
	"PROXY UNKNOWN\r\n":                                                           noClient,
	"PROXY TCP4 2001:db8::7 198.18.0.1 1 2\r\n":                                   "",
	"PROXY TCP4 198.18.1.7 198.18.0.1 65536 2\r\n":                                "",
	"PROXY TCP4 198.18.1.7\r\n":                                                   "",
	"PROXY UNKNOWN " + strings.Repeat("x", 100) + "\r\n":                          "",
	"GET / HTTP/1.1\r\n":                                                          "",
	signatureV2 + "\x21\x11\x00\x0c" + addressesV4:                                "198.18.1.7:12345",
	signatureV2 + "\x21\x11\x00\x10" + addressesV4 + "\x04\x00\x01\x00":           "198.18.1.7:12345",
	signatureV2 + "\x21\x21\x00\x24" + addressV6 + addressV6 + "\x30\x39\x0d\x96": "[2001:db8::7]:12345",
	signatureV2 + "\x20\x00\x00\x00":                                              noClient,
	signatureV2 + "\x20\x11\x00\x0c" + addressesV4:                                noClient,
	signatureV2 + "\x21\x21\x00\x0c" + addressesV4:                                "",
	signatureV2 + "\x31\x11\x00\x0c" + addressesV4:                                "",
}

func TestReadHeader(t *testing.T) {
	for header, want := range headers {
		r := strings.NewReader(header + "payload")
		client, err := ReadHeader(r)
		rest, _ := io.ReadAll(r)
		if want == "" && !errors.Is(err, ErrHeader) || want != "" && (err != nil || client.String() != want || string(rest) != "payload") {
			t.Errorf("%q: got %v, %v, then %q; want %q", header, client, err, rest, want)
		}
	}
}

func FuzzReadHeader(f *testing.F) {
	for header := range headers {
		f.Add(header)
	}
	f.Fuzz(func(t *testing.T, input string) {
		r := strings.NewReader(input)
		client, err := ReadHeader(r)
		if err != nil {
			return
		}
		header := input[:len(input)-r.Len()]
		if again, err := ReadHeader(strings.NewReader(header)); err != nil || again != client {
			t.Fatalf("the header alone gives %v, %v; want %v", again, err, client)
		}
		if _, err := ReadHeader(strings.NewReader(header[:len(header)-1])); err == nil {
			t.Fatal("a truncated header was accepted")
		}
	})
}

func TestListener(t *testing.T) {
	const header = "PROXY TCP4 198.18.1.7 198.18.0.1 12345 3478\r\n"
	for _, trusted := range []string{"127.0.0.1/32", "198.18.0.0/15"} {
		inner, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		refusals := make(chan error, 4)
		l := NewListener(inner, []netip.Prefix{netip.MustParsePrefix(trusted)}, func(_ net.Addr, err error) { refusals <- err })
		send := func(text string) net.Conn {
			conn, err := net.Dial("tcp", l.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = conn.Close() })
			_, _ = io.WriteString(conn, text)
			return conn
		}
		wantClient, wantData := "198.18.1.7:12345", "payload"
		if trusted == "127.0.0.1/32" {
			send("") // must not delay the others
			send("no header at all")
			if err := <-refusals; !errors.Is(err, ErrHeader) {
				t.Errorf("refused with %v", err)
			}
			send(header + "payload")
		} else {
			wantClient, wantData = send(header).LocalAddr().String(), header
		}
		conn, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		data := make([]byte, len(wantData))
		if _, err := io.ReadFull(conn, data); err != nil || string(data) != wantData || conn.RemoteAddr().String() != wantClient {
			t.Errorf("trusting %s: %q from %s, %v", trusted, data, conn.RemoteAddr(), err)
		}
		if err := errors.Join(conn.Close(), l.Close()); err != nil {
			t.Error(err)
		}
		if _, err := l.Accept(); !errors.Is(err, net.ErrClosed) {
			t.Errorf("Accept after Close: %v", err)
		}
	}
}
