package ingest

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"log/slog"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/bluenviron/gortmplib/pkg/bytecounter"
	"github.com/bluenviron/gortmplib/pkg/message"

	"github.com/sotto-edge/sotto/test/lab/must"
)

var handshake = append([]byte{plainVersion}, make([]byte, handshakeBytes-1)...)

// formatChunk returns a chunk of type 0.
func formatChunk(stream, messageType byte, length int, data []byte) []byte {
	return append([]byte{stream, 0, 0, 0, byte(length >> 16), byte(length >> 8), byte(length), messageType, 0, 0, 0, 0}, data...)
}

func formatSetChunkSize(size uint32) []byte {
	return formatChunk(2, typeSetChunkSize, 4, binary.BigEndian.AppendUint32(nil, size))
}

type readerConn struct {
	net.Conn
	reader io.Reader
}

func (c readerConn) Read(p []byte) (int, error) { return c.reader.Read(p) }

// guardChunks returns a guard that has passed the handshake.
func guardChunks(t *testing.T, chunks []byte) *chunkGuard {
	g := &chunkGuard{Conn: readerConn{reader: bytes.NewReader(slices.Concat(handshake, chunks))}}
	must.Get(io.CopyN(io.Discard, g, handshakeBytes))(t)
	return g
}

func TestChunkLimits(t *testing.T) {
	const amf0Command = 20
	nested := bytes.Repeat([]byte{3, 0, 1, 'a'}, 10<<20/4) // AMF0 objects
	for name, test := range map[string]struct {
		chunks []byte
		want   string
	}{
		"a deeply nested command": {append(formatSetChunkSize(10<<20), formatChunk(3, amf0Command, len(nested), nested)...), "without media"},
		"empty chunks":            {formatSetChunkSize(0), "chunk size"},
		"a frame before the key":  {formatChunk(4, videoTag, 6<<20, make([]byte, 128)), "before its stream key"},
		"an abort":                {formatChunk(2, typeAbort, 4, make([]byte, 4)), "control message"},
	} {
		t.Run(name, func(t *testing.T) {
			ours, theirs := net.Pipe()
			defer ours.Close()
			go func() { _, _ = io.Copy(io.Discard, theirs) }()
			go func() { _, _ = theirs.Write(slices.Concat(handshake, test.chunks)) }() // the server stops reading
			if _, _, err := (&rtmpServer{owner: &Server{}}).authorize(t.Context(), ours); err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("error %v, want %q", err, test.want)
			}
		})
	}
}

func TestIncompleteMessagesAreLimited(t *testing.T) {
	g := guardChunks(t, slices.Concat(formatChunk(4, videoTag, 6<<20, make([]byte, 128)), formatChunk(5, videoTag, 6<<20, nil)))
	if _, err := io.Copy(io.Discard, g); err == nil || !strings.Contains(err.Error(), "incomplete") {
		t.Errorf("got %v", err)
	}
}

func TestChunkGuardPassesAStream(t *testing.T) {
	var stream bytes.Buffer
	counter := bytecounter.NewWriter(&stream)
	w := message.NewWriter(counter, counter, false)
	for _, chunkSize := range []uint32{128, 4096, 60000} {
		must.Succeed(t, w.Write(&message.SetChunkSize{Value: chunkSize}))
		for i, size := range []int{1, 1, 1, 123, 4 << 20, 300, 300, 300} {
			for _, start := range []time.Duration{0, 5 * time.Hour} { // the latter has extended timestamps
				must.Succeed(t, w.Write(&message.Video{
					ChunkStreamID: byte(6 + start/time.Hour), DTS: start + time.Duration(i)*time.Second, Codec: message.CodecH264, Type: message.VideoTypeAU, AU: make([]byte, size),
				}))
			}
		}
	}
	g := guardChunks(t, stream.Bytes())
	if got, err := io.ReadAll(iotest.HalfReader(g)); err != nil || !bytes.Equal(got, stream.Bytes()) || g.incomplete != 0 {
		t.Errorf("passed %d of %d bytes, %d incomplete, error %v", len(got), stream.Len(), g.incomplete, err)
	}
}

func FuzzChunkGuard(f *testing.F) {
	f.Add(slices.Concat(formatSetChunkSize(200), formatChunk(4, audioTag, 201, make([]byte, 200)), []byte{0xc4, 0}))
	f.Fuzz(func(t *testing.T, chunks []byte) {
		g := guardChunks(t, chunks)
		if got, _ := io.ReadAll(g); !bytes.HasPrefix(chunks, got) || g.incomplete < 0 || g.incomplete > maxIncompleteBytes {
			t.Errorf("passed %x, %d incomplete", got, g.incomplete)
		}
	})
}

func TestRefusalsDoNotFloodTheLog(t *testing.T) {
	var log strings.Builder
	s := &Server{cfg: Config{Log: slog.New(slog.NewTextHandler(&log, nil))}}
	for range 1000 {
		s.noteRefusal("rtmp", errors.New("no key"))
	}
	if lines := strings.Count(log.String(), "\n"); lines != maxLoggedRefusals || s.stats.Refused != 1000 {
		t.Errorf("%d lines for %d refusals", lines, s.stats.Refused)
	}
}
