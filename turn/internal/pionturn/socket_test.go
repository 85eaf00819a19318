package pionturn

import (
	"bytes"
	"testing"

	"github.com/pion/stun/v4"
)

func FuzzParseResponse(f *testing.F) {
	connect := func(class stun.MessageClass) stun.MessageType { return stun.NewType(stun.MethodConnect, class) }
	f.Add([]byte{})
	f.Add(stun.MustBuild(connect(stun.ClassSuccessResponse), stun.RawAttribute{Type: stun.AttrConnectionID, Value: []byte{0, 0, 0, 7}}).Raw)
	f.Add(stun.MustBuild(connect(stun.ClassSuccessResponse), stun.RawAttribute{Type: stun.AttrConnectionID, Value: []byte{7}}).Raw)
	f.Add(stun.MustBuild(connect(stun.ClassErrorResponse), stun.CodeStaleNonce, stun.NewNonce("nonce")).Raw)
	f.Add(stun.MustBuild(connect(stun.ClassErrorResponse)).Raw)
	f.Fuzz(func(t *testing.T, response []byte) {
		buffer := bytes.Clone(response)
		r := parseResponse(buffer)
		clear(buffer)                                  // pion/turn may use its buffer again
		const classBits, successClass = 0x0110, 0x0100 // RFC 8489 §5
		if r.code == 0 && (len(response) < 20 || (int(response[0])<<8|int(response[1]))&classBits != successClass) {
			t.Error("a message other than a success response counts as a success")
		}
		if r.code != 0 && r.connectionID != 0 || r.code == 0 && r.nonce != nil || !bytes.Contains(response, r.nonce) {
			t.Errorf("inconsistent result %+v", r)
		}
	})
}
