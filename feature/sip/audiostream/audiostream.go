// Package audiostream implements the encrypted stream between a web client and a gateway that carries an
// emergency call without a room (docs/reference/messaging-api.md#emergency-calls-without-the-database).
//
// Call [Accept]. The keys are ephemeral and unauthenticated: they protect against an appliance that only
// listens, because no certificate can be checked without the database.
package audiostream

import (
	"bufio"
	"cmp"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"io"
)

const (
	keyLabel     = "sotto emergency stream"
	maxLineBytes = 2048

	// The first byte of a nonce.
	fromClient, fromGateway = 0, 1
	// The first byte of a plaintext.
	kindAudio, kindControl = 0, 1
)

// ErrMalformed means that a message is not authentic, or has an unknown form.
var ErrMalformed = errors.New("audiostream: malformed message")

// Frame is 20 ms of PCM at 8 kHz.
type Frame [160]int16

// Message is JSON in Control or, if that is nil, Audio.
type Message struct {
	Audio   Frame
	Control []byte
}

// Stream is the gateway's end. One goroutine may read while another writes.
type Stream struct {
	in             *bufio.Scanner
	out            io.Writer
	aead           cipher.AEAD
	received, sent uint64
}

// Accept answers the client's P-256 key with the gateway's.
func Accept(clientKey []byte, in io.Reader, out io.Writer) (*Stream, error) {
	peer, err := ecdh.P256().NewPublicKey(clientKey)
	if err != nil {
		return nil, err
	}
	private, err := ecdh.P256().GenerateKey(rand.Reader)
	if err != nil {
		return nil, err
	}
	secret, err := private.ECDH(peer)
	if err != nil {
		return nil, err
	}
	key, _ := hkdf.Key(sha256.New, secret, nil, keyLabel, 32) // the size is valid
	block, _ := aes.NewCipher(key)
	s := &Stream{in: bufio.NewScanner(in), out: out}
	if s.aead, err = cipher.NewGCM(block); err != nil {
		return nil, err
	}
	s.in.Buffer(nil, maxLineBytes)
	return s, s.writeLine(private.PublicKey().Bytes())
}

// ReadMessage returns the client's next message.
func (s *Stream) ReadMessage() (m Message, _ error) {
	if !s.in.Scan() {
		return m, cmp.Or(s.in.Err(), io.EOF)
	}
	text, err := base64.StdEncoding.AppendDecode(nil, s.in.Bytes())
	if err == nil {
		text, err = s.aead.Open(text[:0], takeNonce(fromClient, &s.received), text, nil)
	}
	switch {
	case err != nil || len(text) == 0:
	case text[0] == kindControl:
		return Message{Control: text[1:]}, nil
	case text[0] == kindAudio && len(text) == 1+2*len(m.Audio):
		_, err = binary.Decode(text[1:], binary.LittleEndian, m.Audio[:])
		return m, err
	}
	return m, ErrMalformed
}

// WriteMessage sends a message to the client.
func (s *Stream) WriteMessage(m Message) error {
	text := append([]byte{kindControl}, m.Control...)
	if m.Control == nil {
		text, _ = binary.Append([]byte{kindAudio}, binary.LittleEndian, m.Audio[:]) // the type is valid
	}
	return s.writeLine(s.aead.Seal(nil, takeNonce(fromGateway, &s.sent), text, nil))
}

func (s *Stream) writeLine(data []byte) error {
	_, err := s.out.Write(append(base64.StdEncoding.AppendEncode(nil, data), '\n'))
	return err
}

func takeNonce(sender byte, count *uint64) []byte {
	*count++
	return binary.BigEndian.AppendUint64([]byte{sender, 0, 0, 0}, *count)
}
