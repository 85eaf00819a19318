package frame

import "slices"

// layout says where the SFrame ciphertext lies in a frame of one codec.
type layout struct {
	split   func(frame []byte) (_ plainFrame, ok bool)
	extract func(frame []byte) []encryptedUnit // none if the frame is malformed
}

// plainFrame is a frame that is ready for encryption.
type plainFrame struct {
	prefix    []byte // clear and authenticated; the decoder gets it before the plaintext
	plaintext []byte
	wrap      func(ciphertext []byte) []byte // builds the frame to send
}

// encryptedUnit is one SFrame ciphertext of a received frame.
type encryptedUnit struct {
	prefix     []byte
	ciphertext []byte
}

// layouts has no entry for RED: each of its blocks is an Opus frame.
var layouts = map[Codec]layout{
	Opus: {splitWhole, extractWhole},
	VP8:  {splitVP8, extractVP8},
	VP9:  {splitWhole, extractWhole},
	H264: {splitH264, extractH264},
	AV1:  {splitAV1, extractAV1},
}

func buildMetadata(codec Codec, prefix []byte) []byte {
	return append([]byte{byte(codec)}, prefix...)
}

func splitWhole(frame []byte) (plainFrame, bool) {
	return plainFrame{plaintext: frame, wrap: func(ciphertext []byte) []byte { return ciphertext }}, true
}

func extractWhole(frame []byte) []encryptedUnit { return []encryptedUnit{{ciphertext: frame}} }

// cutVP8Prefix separates the bytes that depacketizers read: the key frame bit and, in a key frame,
// the resolution (RFC 6386 §9.1).
func cutVP8Prefix(frame []byte) (prefix, rest []byte, ok bool) {
	n := 10
	if len(frame) > 0 && frame[0]&1 != 0 {
		n = 1
	}
	if len(frame) < n {
		return nil, nil, false
	}
	return frame[:n], frame[n:], true
}

func splitVP8(frame []byte) (plainFrame, bool) {
	prefix, rest, ok := cutVP8Prefix(frame)
	return plainFrame{prefix, rest, func(ciphertext []byte) []byte { return slices.Concat(prefix, ciphertext) }}, ok
}

func extractVP8(frame []byte) []encryptedUnit {
	prefix, rest, ok := cutVP8Prefix(frame)
	if !ok {
		return nil
	}
	return []encryptedUnit{{prefix, rest}}
}
