package roster

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// FileName is the name of the state's file in a node's cluster directory.
const FileName = "roster.json"

// File is a node's copy of the state. It is safe for concurrent use.
type File struct {
	path  string
	mu    sync.Mutex // serializes updates
	state atomic.Pointer[State]
}

// Create writes a state to dir.
func Create(dir string, s State) (*File, error) {
	if err := atomicfile.Folder(dir); err != nil {
		return nil, err
	}
	f := &File{path: filepath.Join(dir, FileName)}
	return f, f.save(s)
}

// Open reads the state in dir.
func Open(dir string) (*File, error) {
	f := &File{path: filepath.Join(dir, FileName)}
	text, err := os.ReadFile(f.path)
	if err != nil {
		return nil, fmt.Errorf("roster: %w", err)
	}
	var s State
	if err = json.Unmarshal(text, &s); err == nil {
		err = s.Validate()
	}
	if err != nil {
		return nil, fmt.Errorf("%s is damaged; copy it from another node: %w", f.path, err)
	}
	f.state.Store(&s)
	return f, nil
}

// State returns the current state.
func (f *File) State() State { return *f.state.Load() }

// Removed reports whether a key belongs to a removed node.
func (f *File) Removed(key pki.KeyID) bool {
	m, _ := f.State().Find(key)
	return m.Removed
}

// Update replaces the state with the result of change, once that is on disk.
func (f *File) Update(change func(State) (State, error)) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	old := f.State()
	next, err := change(old)
	if err != nil || next.Digest() == old.Digest() {
		return err
	}
	return f.save(next)
}

func (f *File) save(s State) error {
	if err := s.Validate(); err != nil {
		return err
	}
	text, err := json.MarshalIndent(s, "", "  ")
	if err == nil {
		err = atomicfile.Put(f.path, append(text, '\n'), 0o600)
	}
	if err != nil {
		return fmt.Errorf("roster: %w", err)
	}
	f.state.Store(&s)
	return nil
}
