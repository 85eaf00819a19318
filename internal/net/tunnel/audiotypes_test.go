package tunnel_test

import (
	"testing"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/internal/net/tunnel"
)

func buildResponse(value []byte) []byte {
	b := stun.Append(nil, stun.BindingSuccess, stun.TxID{})
	b.Attr(tunnel.AttrAudioTypes, value)
	return b.End(nil, true)
}

func TestOnlyOtherPayloadTypesAreVideo(t *testing.T) {
	for audio := range uint8(128) {
		var types tunnel.AudioTypes
		types.Add(audio)
		for payloadType := range uint8(128) {
			for _, marker := range []bool{false, true} {
				packet := rtp.AppendHeader(nil, marker, payloadType, 1, 1, 1, false)
				if got, want := types.IsVideo(packet), payloadType != audio && !rtp.IsRTCP(packet); got != want {
					t.Fatalf("audio is %d, and %d is video: %v", audio, payloadType, got)
				}
			}
		}
	}
}

func FuzzParseAudioTypes(f *testing.F) {
	f.Add(buildResponse([]byte("sixteen bytes ok")))
	f.Add(buildResponse([]byte("short")))
	f.Fuzz(func(t *testing.T, b []byte) {
		types, ok := tunnel.ParseAudioTypes(b)
		if ok && types.IsVideo(b) {
			t.Error("a STUN message is video")
		}
		if again, ok := tunnel.ParseAudioTypes(buildResponse(types[:])); !ok || again != types {
			t.Errorf("%x became %x", types, again)
		}
	})
}
