package sipmsg

import (
	"bufio"
	"bytes"
	"net/netip"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestParseAddress(t *testing.T) {
	for text, want := range map[string]string{
		`sip:a@b;tag=1`:                         `<sip:a@b>;tag=1`,
		`"a <b>; \"c\"" <SIP:a@b:5070;lr> ;x=y`: `"a <b>; \"c\"" <sip:a@b:5070;lr>;x=y`,
		`山田 <sips:[2001:db8::1]:5061>`:          `"山田" <sips:[2001:db8::1]:5061>`,
		`<tel:+15550100;npdi>;q="a;b"`:          `<tel:+15550100;npdi>;q="a;b"`,
		`<sip:12#@b>`:                           `<sip:12#@b>`,
		// Invalid addresses.
		``: ``, `*`: ``, `<sip:a@b`: ``, `<sip:a@>`: ``, `<sip:a@b@c>`: ``, `<sip:b:65536>`: ``,
		`<sip:::1>`: ``, `<sip:[::1%lo]>`: ``, `"a" sip:b`: ``, `<sip:b>, <sip:c>`: ``, `<sip:b>;;`: ``,
	} {
		a, err := ParseAddress(text)
		if (err != nil) != (want == "") || err == nil && a.String() != want {
			t.Errorf("ParseAddress(%q) = %s, %v; want %q", text, a, err, want)
		}
	}
}

func TestEscapeUser(t *testing.T) {
	const user = "+1 #;:@%\r\n山"
	if uri, err := ParseURI("sip:" + EscapeUser(user) + "@b"); err != nil || uri.User() != user || uri.Host != "b" {
		t.Errorf("got %+v, %v", uri, err)
	}
}

func TestNewResponse(t *testing.T) {
	req, err := Parse([]byte("BYE sip:a SIP/2.0\nv: SIP/2.0/UDP h;rport;received=x, SIP/2.0/TCP g\nf: sip:f\nt: sip:t\ni: 1\nCSeq: 2 BYE\n\n"))
	if err != nil {
		t.Fatal(err)
	}
	res := NewResponse(req, netip.MustParseAddrPort("[::1]:7"), 200, "9")
	res.Add("Subject", "a\r\nb")
	const want = "SIP/2.0 200 OK\r\nVia: SIP/2.0/UDP h;rport=7;received=::1,SIP/2.0/TCP g\r\nFrom: sip:f\r\n" +
		"To: sip:t;tag=9\r\nCall-ID: 1\r\nCSeq: 2 BYE\r\nSubject: a  b\r\nContent-Length: 0\r\n\r\n"
	if diff := cmp.Diff(want, string(res.Marshal())); diff != "" {
		t.Error(diff)
	}
}

// FuzzParse checks that a valid message survives formatting, as a datagram and on a stream, and
// that the response to it is valid.
func FuzzParse(f *testing.F) {
	files, _ := filepath.Glob("../ua/testdata/rfc4475/*.dat")
	if len(files) == 0 {
		f.Fatal("no seed messages")
	}
	for _, name := range files {
		data, err := os.ReadFile(name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		_, _ = Read(bufio.NewReaderSize(bytes.NewReader(data), 16))
		m, err := Parse(data)
		response := NewResponse(m, netip.MustParseAddrPort("127.0.0.1:1"), 400, "t").Marshal()
		formatted := m.Marshal()
		if err != nil || len(formatted) > MaxSize || len(response) > MaxSize {
			return
		}
		if _, err := Parse(response); err != nil {
			t.Errorf("response %q: %v", response, err)
		}
		again, err := Parse(formatted)
		if diff := cmp.Diff(m, again); err != nil || diff != "" {
			t.Errorf("Parse: %v\n%s", err, diff)
		}
		again, err = Read(bufio.NewReaderSize(bytes.NewReader(formatted), 16))
		if diff := cmp.Diff(m, again); err != nil || diff != "" {
			t.Errorf("Read: %v\n%s", err, diff)
		}
	})
}
