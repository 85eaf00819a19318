package viewers

import (
	"bytes"
	"encoding/json"
	"io"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/terminal"
	"github.com/sotto-edge/sotto/test/lab"
)

// Row N11.
func TestViewersDecryptWithoutARekey(t *testing.T) {
	if testing.Short() {
		t.Skip("it builds the program")
	}
	c := Command{Viewers: 3, Bitrate: 50, Duration: 200 * time.Millisecond, Rekeys: 1, JSON: true, Server: lab.Binary(t)}
	var out bytes.Buffer
	if err := c.Run(terminal.Terminal{Out: &out, Err: io.Discard}); err != nil {
		t.Fatal(err)
	}
	var r result
	if json.Unmarshal(out.Bytes(), &r) != nil || r.Decrypting != c.Viewers || r.CommitsByViewers != 0 || r.Undecryptable != 0 || len(r.KeyDelivery) != 2 {
		t.Errorf("result: %s", &out)
	}
}
