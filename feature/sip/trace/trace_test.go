package trace

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
	"github.com/sotto-edge/sotto/test/lab/must"
)

const (
	code   = "4829130563"
	ownTag = "secretabcdefghijklmnopqrst"
	offer  = "v=0\r\no=" + code + " 1 2 IN IP4 192.0.2.1\r\ns=secret\r\nc=IN IP4 192.0.2.1\r\nk=clear:secret\r\nm=audio 4000 RTP/SAVP 0\r\n" +
		"a=crypto:1 AES_CM_128_HMAC_SHA1_80 inline:secret|2^31;inline:secret UNENCRYPTED_SRTCP FEC_KEY=inline:secret\r\n" +
		"a=CRYPTO:2 X inline:secret\r\n secret\r\na=key-mgmt:mikey secret\r\na=ice-pwd:secret\r\na=rtpmap:0 PCMU/8000\r\na=sendrecv\r\n"
)

var stranger = Event{Transport: "udp", Peer: netip.MustParseAddrPort("192.0.2.1:5060")}

func formatRequest(method, callID string, cseq int, rest string) []byte {
	return fmt.Appendf(nil, "%s sip:%s@gw.test SIP/2.0\r\nVia: SIP/2.0/UDP 192.0.2.1;branch=secret;rport\r\n"+
		"f: <sip:+14155550123@a.test>;tag=secret\r\nTo: \"482 913 0563\" <sip:482-913-0563@gw.test>\r\nCall-ID: %s\r\nCSeq: %d %[1]s\r\n%[5]s",
		method, code, callID, cseq, rest)
}

func record(r *Recorder, data []byte, status int) {
	m, _ := sipmsg.Parse(data)
	if r.Record(stranger, m); status != 0 {
		res, _ := sipmsg.Parse(sipmsg.NewResponse(m, stranger.Peer, status, ownTag).Marshal())
		r.Record(Event{Sent: true, Peer: stranger.Peer}, res)
	}
}

func TestSecretsAreMasked(t *testing.T) {
	for _, tt := range []struct{ method, rest, want string }{
		{"INVITE", "c: application/sdp\r\n\r\n" + offer, "a=crypto:1 AES_CM_128_HMAC_SHA1_80 [masked] UNENCRYPTED_SRTCP [masked]\n"},
		{"INVITE", "c: multipart/mixed;boundary=b\r\n\r\n--b\r\n\r\n" + offer + "--b\r\n\r\nm=secret", "a=rtpmap:0 PCMU/8000\na=sendrecv"},
		{"INVITE", "c: text/plain\r\n\r\n" + offer, "INVITE sip:[meeting-code]@gw.test"},
		{"INVITE", "c: application/sdp\r\n" + offer, "From: <sip:+14155550123@a.test>;tag=["},
		{"INFO", "c: application/dtmf-relay\r\n\r\nSignal=7531", "dtmf-relay\n\n[masked]"},
		{"NOTIFY", "c: message/sipfrag\r\n\r\nSIP/2.0 486 secret\r\nTo: secret\r\n", "\n\nSIP/2.0 486"},
		{"REGISTER", "AUTHORIZATION: digest Username=\"desk\",\r\n Response = \"secret\", nonce=secret, uri=\"sip:" + code + "\"\r\n\r\n", `username="desk", response=[masked]`},
		{"REGISTER", "Authorization: Digest username=\"desk, response=\"secret\"\r\nAuthorization: Bearer secret\r\n\r\n", "Authorization: [masked]"},
		{"INVITE", "X-Token: secret\r\nAuthentication-Info: rspauth=secret\r\n\r\n", "X-Token: [masked]"},
		{"INVITE", "m: <sip:desk:secret@a.test:5060;pin=7531;transport=tcp>;pn-prid=\"a secret\"\r\n\r\n", "@a.test:5060;pin=[masked];transport=tcp>"},
		{"REFER", "Refer-To: <sip:2001,,7531%23@a.test?Replaces=c%3Bto-tag%3Dsecret>\r\n\r\n", "sip:2001[masked]@a.test?[masked]>"},
		{"INVITE", "Diversion: <sip:" + code + "*7531@a.test>, <tel:%34829130563>, <sip:2001;postd=pp7531@a.test>\r\n\r\n", "<tel:[meeting-code]>"},
		{"INVITE", "Record-Route: <sip:" + ownTag + "@a.test;lr;ftag=secret>\r\nReplaces: c;to-tag=secret\r\n\r\n", "@a.test;lr;ftag=["},
		{"INVITE", "User-Agent: a\x1b[2Jb\r\n\r\n", "User-Agent: a[2Jb"},
	} {
		r := &Recorder{entries: map[string]*entry{}} // without a key, so that pseudonyms are fixed
		record(r, formatRequest(tt.method, "c", 1, tt.rest), 404)
		found := r.Find(Query{ID: "c"})[0]
		all := found.From + found.To + found.Messages[0].Text + found.Messages[1].Text
		if !strings.Contains(all, tt.want) || strings.Contains(all, "secret") || strings.Contains(all, "0563") || strings.Contains(all, "7531") {
			t.Errorf("want %q and no secret:\n%s", tt.want, all)
		}
		if len(r.Find(Query{Search: "913"})) != 0 || len(r.Find(Query{Search: "0123"})) != 1 {
			t.Error("the search must see the masked text")
		}
	}
}

func TestCallerWithTheFormOfACode(t *testing.T) {
	for caller, want := range map[string]string{"0312345678": "0312345678", code: maskedCode} {
		r := NewRecorder()
		record(r, []byte(strings.Replace(string(formatRequest("INVITE", "c", 1, "\r\n")), "+14155550123", caller, 1)), 0)
		if got := r.Find(Query{ID: "c"})[0]; got.From != want || got.To != maskedCode || !strings.Contains(got.Messages[0].Text, "From: <sip:"+want) {
			t.Errorf("caller %s: %+v", caller, got)
		}
	}
}

func TestMemoryIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := NewRecorder()
		r.Label("call", "call_1")
		for range 3 {
			record(r, formatRequest("INVITE", "call", 1, "\r\n"), 200)
		}
		for cseq := 2; cseq <= 100; cseq++ {
			record(r, formatRequest("INVITE", "call", cseq, "\r\n"), 488)
		}
		for i := range 4000 {
			record(r, formatRequest([]string{"INVITE", "OPTIONS"}[i%2], fmt.Sprint(i), 1, "X: "+strings.Repeat("x", 8000)+"\r\n\r\n"), 404)
		}
		if len(r.entries) > 500 || len(r.Find(Query{Failed: true, Limit: 7})) != 7 {
			t.Errorf("%d traces use %v bytes", len(r.entries), r.used)
		}
		call := r.Find(Query{ID: "call_1"})[0]
		if m := call.Messages; call.Status != 200 || call.Omitted != 140 || m[0].Repeats != 2 || !strings.Contains(m[len(m)-1].Text, "CSeq: 100") {
			t.Errorf("after a flood: %s", must.Get(json.Marshal(call))(t))
		}
		<-time.After(maxAge)
		if len(r.Find(Query{})) != 0 || r.used != [len(budgets)]int{} {
			t.Errorf("after a day: %v bytes", r.used)
		}
	})
}

func FuzzRecord(f *testing.F) {
	f.Add(formatRequest("INVITE", "c", 1, "Authorization: Digest a=\"b\", c=d\r\nc: application/sdp\r\n\r\n"+offer))
	f.Fuzz(func(t *testing.T, data []byte) {
		r := NewRecorder()
		record(r, data, 400)
		for id := range r.entries {
			for _, found := range r.Find(Query{ID: id}) {
				for _, m := range found.Messages {
					if strings.Contains(m.Text, ownTag) || strings.ContainsFunc(m.Text, func(r rune) bool { return r != '\n' && unicode.IsControl(r) }) {
						t.Errorf("a tag or a control character in %q", m.Text)
					}
				}
			}
		}
	})
}

func BenchmarkRecord(b *testing.B) {
	r := NewRecorder()
	m := must.Get(sipmsg.Parse(formatRequest("INVITE", "c", 1, "c: application/sdp\r\n\r\n"+offer)))(b)
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		m.CallID = fmt.Sprint(i)
		r.Record(stranger, m)
	}
}
