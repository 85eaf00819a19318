// Package dialprogress carries the details of a dial-out from a SIP gateway to the host's session: the
// audio before the answer, and the cause of a failure.
package dialprogress

const maxChunkBytes, queuedChunks = 4096, 8

// Listener receives the details of one call. Its functions do not block.
type Listener struct {
	// Key is the public key to which the gateway encrypts the audio. Without it there is none.
	Key   string
	Audio func(chunk []byte)
	Cause func(cause string)
}

// NewQueue returns a listener that keeps the latest eight chunks in a channel. It drops chunks above 4 KiB.
func NewQueue() (Listener, <-chan []byte) {
	queue := make(chan []byte, queuedChunks)
	return Listener{Audio: func(chunk []byte) {
		for len(chunk) <= maxChunkBytes {
			select {
			case queue <- chunk:
				return
			default:
			}
			select {
			case <-queue:
			default:
			}
		}
	}}, queue
}
