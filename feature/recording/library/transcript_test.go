package library

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/internal/format/transcript"
)

// handlerCluster has one peer.
type handlerCluster struct {
	Cluster
	peer http.Handler
}

func (c handlerCluster) Transport(string) http.RoundTripper { return c }

func (c handlerCluster) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	c.peer.ServeHTTP(w, r)
	return w.Result(), nil
}

func TestTranscriptIsReadFromAnotherNode(t *testing.T) {
	const captioned, silent = "20260101T000000Z-aaaaaaaaaaaaaaaa", "20260101T000000Z-bbbbbbbbbbbbbbbb"
	root := t.TempDir()
	dir := filepath.Join(root, captioned)
	if err := errors.Join(os.Mkdir(dir, 0o700), transcript.Append(dir, transcript.Line{Sealed: []byte("ciphertext")})); err != nil {
		t.Fatal(err)
	}
	peer := &Library{cfg: Config{Node: "b", Directory: root}, storage: storage{root: root}}
	l := &Library{cfg: Config{Node: "a"}, peers: peerClient{handlerCluster{peer: peer.PeerHandler()}}}
	if lines, err := readPartTranscript(t.Context(), l, Part{ID: captioned, Node: "b"}); err != nil || len(lines) != 1 || string(lines[0].Sealed) != "ciphertext" {
		t.Errorf("a part with captions: %+v, %v", lines, err)
	}
	if lines, err := readPartTranscript(t.Context(), l, Part{ID: silent, Node: "b"}); err != nil || len(lines) != 0 {
		t.Errorf("a part without captions: %+v, %v", lines, err)
	}
}
