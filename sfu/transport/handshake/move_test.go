package handshake

import (
	"encoding/binary"
	"testing"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/transport"
)

func newIdlePool(t testing.TB) *Pool {
	p, err := NewPool(Config{Post: func(func(*transport.Mux, mono.Time)) {}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.Close() })
	return p
}

// An owner that is cut off keeps sending and exporting, but never reaches its successor's nonces.
func TestImportNeverReusesASequenceNumber(t *testing.T) {
	owner, next := newIdlePool(t), newIdlePool(t)
	k, client := ends(16)
	owner.parked[1] = k
	received := client.record(typeData, []byte("old"))
	k.receive(received, nil)
	owner.Export(1)
	k.next += 1000
	acknowledged := owner.Export(1)
	owner.Renew(1)
	k.next += recordLease - 1
	owner.Export(1)
	last := k.record(typeData, nil)
	if last == nil || k.record(typeData, nil) != nil || k.farewell() != nil {
		t.Fatal("the lease does not end after recordLease records")
	}

	if _, _, err := next.Import(1, acknowledged); err != nil {
		t.Fatal(err)
	}
	record := next.parked[1].record(typeData, []byte("new"))
	if got, want := binary.BigEndian.Uint64(record[3:]), binary.BigEndian.Uint64(last[3:])+2; got != want { // the alert is between them
		t.Errorf("sequence number %#x, want %#x", got, want)
	}
	var text string
	if client.receive(record, func(b []byte) { text = string(b) }); text != "new" {
		t.Errorf("the client has read %q", text)
	}
	if _, refused := next.parked[1].receive(received, nil); refused != 1 {
		t.Error("a replayed record was accepted")
	}
	if _, _, err := next.Import(1, acknowledged); err == nil {
		t.Error("a second import was accepted")
	}
	if owner.Release(1); k.record(typeData, nil) == nil {
		t.Error("Release has not lifted the lease")
	}
}

func FuzzImport(f *testing.F) {
	p := newIdlePool(f)
	p.parked[1], _ = ends(32)
	f.Add(p.Export(1))
	f.Add([]byte{16})
	f.Fuzz(func(t *testing.T, state []byte) {
		defer p.End(2)
		if _, _, err := p.Import(2, state); (err == nil) != (p.owner(2) != nil) {
			t.Errorf("error %v does not match the table", err)
		}
	})
}
