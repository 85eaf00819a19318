package envelope_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
)

type chunkVector struct {
	Blob      envelope.Blob `json:"blob"`
	Index     int64         `json:"index"`
	Plaintext []byte        `json:"plaintext"`
	Data      []byte        `json:"data"`
}

// Stored files must stay readable. The vectors were made with Node.js from the reference alone, and
// the web client opens them too.
func TestChunkVectors(t *testing.T) {
	var vectors []chunkVector
	text, err := os.ReadFile("testdata/chunks.json")
	if err == nil {
		err = json.Unmarshal(text, &vectors)
	}
	if err != nil || len(vectors) == 0 {
		t.Fatalf("%d vectors: %v", len(vectors), err)
	}
	for _, v := range vectors {
		if got, err := v.Blob.OpenChunk(v.Index, v.Data); err != nil || !bytes.Equal(got, v.Plaintext) {
			t.Errorf("chunk %d of %d bytes: got %q, %v", v.Index, v.Blob.Size, got, err)
		}
	}
}

func TestChunkOpensOnlyInItsPlace(t *testing.T) {
	blob := envelope.Blob{ID: "000102030405060708090a0b0c0d0e0f", Key: key, Size: 3 * wire.ChunkBytes}
	data, err := blob.SealChunk(1, make([]byte, wire.ChunkBytes))
	if _, opened := blob.OpenChunk(1, data); err != nil || opened != nil || len(data) != wire.ChunkBytes+wire.ChunkOverhead {
		t.Fatal(err, opened, len(data))
	}
	short, _ := blob.SealChunk(1, []byte("short"))
	truncated, other := blob, blob
	truncated.Size, other.ID = 2*wire.ChunkBytes, "f00102030405060708090a0b0c0d0e0f"
	for name, v := range map[string]chunkVector{
		"reordered":       {Blob: blob, Index: 0, Data: data},
		"truncated file":  {Blob: truncated, Index: 1, Data: data},
		"truncated chunk": {Blob: blob, Index: 1, Data: data[:len(data)-1]},
		"short plaintext": {Blob: blob, Index: 1, Data: short},
		"other file":      {Blob: other, Index: 1, Data: data},
		"empty":           {Blob: blob, Index: 1},
	} {
		if _, err := v.Blob.OpenChunk(v.Index, v.Data); !errors.Is(err, envelope.ErrAuthentication) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
