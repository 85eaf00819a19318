package store

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

const (
	maxSpooledCDRs  = 100_000
	maxSpooledBytes = 1 << 20 // of one CDR
	spoolSuffix     = ".cdr"
	spoolLabel      = "spooled cdr"
)

// ErrDamagedCDR means that a spooled CDR could not be read. Its file has been renamed.
var ErrDamagedCDR = errors.New("sip store: a spooled CDR is damaged")

// Spool keeps CDRs on disk, encrypted, until the database takes them. Only one goroutine may use it.
type Spool struct {
	store *Store
	dir   string   // empty: no spool
	files []string // oldest first
	ready chan struct{}
}

type spooledCDR struct {
	Owner string // of the call's checkpoint, which may be an earlier process
	CDR   CDR
}

func openSpool(s *Store, dataDir string) (*Spool, error) {
	p := &Spool{store: s, ready: make(chan struct{}, 1)}
	if dataDir == "" {
		return p, nil
	}
	p.dir = filepath.Join(dataDir, "pending-cdrs")
	entries, err := os.ReadDir(p.dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, entry := range entries {
		if strings.HasSuffix(entry.Name(), spoolSuffix) {
			p.files = append(p.files, filepath.Join(p.dir, entry.Name()))
			p.signalReady()
		}
	}
	return p, nil
}

// Ready receives a value when StoreOldest is worth calling.
func (p *Spool) Ready() <-chan struct{} { return p.ready }

func (p *Spool) signalReady() {
	select {
	case p.ready <- struct{}{}:
	default:
	}
}

// Add saves a completed CDR that Store.AddCDR has failed to store.
func (p *Spool) Add(c CDR) error {
	if p.dir == "" || len(p.files) >= maxSpooledCDRs {
		return errors.New("sip store: the spool has no room for another CDR")
	}
	text, err := json.Marshal(spooledCDR{p.store.owner, c})
	if err = errors.Join(err, os.MkdirAll(p.dir, 0o700)); err != nil {
		return err
	}
	file := filepath.Join(p.dir, fmt.Sprintf("%d-%x%s", c.EndedAt.UnixMilli(), c.ID, spoolSuffix))
	if err := atomicfile.Put(file, p.store.aead.Seal(nil, nil, text, []byte(spoolLabel)), 0o600); err != nil {
		return err
	}
	p.files = append(p.files, file)
	return nil
}

// StoreOldest moves one CDR to the database, or returns ErrNotFound. ErrMoved and ErrDamagedCDR also take
// it from the spool.
func (p *Spool) StoreOldest(ctx context.Context) (CDR, error) {
	if len(p.files) == 0 || p.store.Fallback.IsOffline() {
		return CDR{}, ErrNotFound
	}
	var spooled spooledCDR
	file := p.files[0]
	text, err := atomicfile.Read(file, maxSpooledBytes)
	if err == nil {
		text, err = p.store.aead.Open(nil, nil, text, []byte(spoolLabel))
	}
	if err == nil {
		err = json.Unmarshal(text, &spooled)
	}
	if err != nil {
		p.files = p.files[1:]
		return CDR{}, fmt.Errorf("%w: %s: %w", ErrDamagedCDR, file, errors.Join(err, os.Rename(file, file+".damaged")))
	}
	if err = storeCDR(ctx, p.store.db, spooled.CDR, spooled.Owner); err != nil && !errors.Is(err, ErrMoved) {
		return CDR{}, err
	}
	if err := os.Remove(file); err != nil {
		return CDR{}, err
	}
	p.files = p.files[1:]
	return spooled.CDR, err
}
