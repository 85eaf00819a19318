package rtp

import (
	"strings"
	"testing"
)

func TestReleasedCodecNumbers(t *testing.T) {
	for number, name := range []string{"unknown", "opus", "VP8", "VP9", "H264", "AV1", "red"} {
		if got := Codec(number).String(); got != name {
			t.Errorf("codec %d is %s; checkpoints and encrypted frames use that number for %s", number, got, name)
		}
	}
}

func TestCodecRowsAreComplete(t *testing.T) {
	used := map[uint8]bool{}
	for c := range Codecs() {
		info := Describe(c)
		if ParseCodec(info.Name) != c || CodecByPayloadType(info.PayloadType) != c || info.ClockRate == 0 || info.isKeyFrame == nil {
			t.Errorf("%v: incomplete or ambiguous row %+v", c, info)
		}
		if info.Kind == KindVideo && (info.RTX == 0 || info.MatroskaID == "" || len(info.FourCC) != 4) {
			t.Errorf("%v lacks RTX or a container mapping", c)
		}
		if info.VariantParameter != "" && !strings.Contains(info.FMTP, info.VariantParameter+"=") {
			t.Errorf("%v: FMTP has no %s", c, info.VariantParameter)
		}
		for _, payloadType := range []uint8{info.PayloadType, info.RTX} {
			if payloadType != 0 && used[payloadType] {
				t.Errorf("%v: payload type %d is taken", c, payloadType)
			}
			used[payloadType] = true
		}
	}
}
