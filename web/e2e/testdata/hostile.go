// hostile.test.mjs adds this file to package sfu/forward with `go build -overlay`.
package forward

import (
	"bytes"
	"os"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/rtp"
)

var hostile struct {
	sync.Mutex
	mode     string // the content of the file that SOTTO_HOSTILE names
	readAt   time.Time
	recorded map[[2]int][]byte // audio payloads by SSRC and length
}

// misbehave alters a packet after its SRTP is removed.
func misbehave(packet []byte, h *rtp.Header, kind rtp.Kind) {
	hostile.Lock()
	defer hostile.Unlock()
	if time.Since(hostile.readAt) > 100*time.Millisecond {
		mode, _ := os.ReadFile(os.Getenv("SOTTO_HOSTILE"))
		hostile.mode, hostile.readAt = string(mode), time.Now()
	}
	if hostile.recorded == nil {
		hostile.recorded = map[[2]int][]byte{}
	}
	payload := packet[h.HeaderLen:]
	key := [2]int{int(h.SSRC), len(payload)}
	switch {
	case len(payload) == 0 || h.Padding:
	case hostile.mode == "flip":
		payload[len(payload)-1] ^= 1
	case kind != rtp.KindAudio:
	case hostile.mode == "replay":
		copy(payload, hostile.recorded[key])
	default:
		hostile.recorded[key] = bytes.Clone(payload)
	}
}
