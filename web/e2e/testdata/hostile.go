// hostile.test.mjs adds this file to package sfu/forward with `go build -overlay`.
package forward

import (
	"bytes"
	"os"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/net/pktbuf"
	"github.com/sotto-edge/sotto/internal/media/rtp"
)

var hostile struct {
	sync.Mutex
	mode     string // the content of the file that SOTTO_HOSTILE names
	readAt   time.Time
	recorded map[uint32][]byte // the last audio payload of each SSRC
}

// misbehave alters a packet after its SRTP is removed.
func misbehave(packet *pktbuf.Buf, h *rtp.Header, kind rtp.Kind) {
	hostile.Lock()
	defer hostile.Unlock()
	if time.Since(hostile.readAt) > 100*time.Millisecond {
		mode, _ := os.ReadFile(os.Getenv("SOTTO_HOSTILE"))
		hostile.mode, hostile.readAt = string(mode), time.Now()
	}
	if hostile.recorded == nil {
		hostile.recorded = map[uint32][]byte{}
	}
	payload := packet.Bytes()[h.HeaderLen:]
	switch {
	case len(payload) == 0 || h.Padding:
	case hostile.mode == "flip":
		payload[len(payload)-1] ^= 1
	case kind != rtp.KindAudio:
	case hostile.mode == "replay":
		packet.SetLen(h.HeaderLen + copy(packet.Tail()[h.HeaderLen:], hostile.recorded[h.SSRC]))
	default:
		hostile.recorded[h.SSRC] = bytes.Clone(payload)
	}
}
