// Package secretscan lets tests search files and the memory of a Linux process for secrets. Call [New].
package secretscan

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Needles holds secrets as raw bytes, in hexadecimal and in base64, indexed by their first two bytes.
type Needles struct {
	from    [1 << 16][]needle
	longest int
}

type needle struct {
	name string
	form []byte
}

// New returns the Needles of named secrets.
func New(secrets map[string][]byte) *Needles {
	n := &Needles{}
	for name, b := range secrets {
		// The end of a text in base64 depends on name follows.
		code := base64.RawStdEncoding.EncodeToString(b)
		code = code[:len(code)-1]
		for _, form := range []string{string(b), hex.EncodeToString(b), strings.ToUpper(hex.EncodeToString(b)), code, strings.NewReplacer("+", "-", "/", "_").Replace(code)} {
			first := int(form[0])<<8 | int(form[1])
			n.from[first] = append(n.from[first], needle{name, []byte(form)})
			n.longest = max(n.longest, len(form))
		}
	}
	return n
}

// Search adds the names of the secrets in a text to found.
func (n *Needles) Search(text []byte, found map[string]bool) {
	for i := range len(text) - 1 {
		for _, one := range n.from[int(text[i])<<8|int(text[i+1])] {
			if bytes.HasPrefix(text[i:], one.form) {
				found[one.name] = true
			}
		}
	}
}

// SearchMemory returns the names of the secrets in the memory of a process.
func (n *Needles) SearchMemory(t *testing.T, pid int) map[string]bool {
	t.Helper()
	maps, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", pid))
	if err != nil {
		t.Fatal(err)
	}
	memory, err := os.Open(fmt.Sprintf("/proc/%d/mem", pid))
	if errors.Is(err, fs.ErrPermission) {
		suite.RequireKernel(t, "access to the memory of another process", err)
	} else if err != nil {
		t.Fatal(err)
	}
	defer memory.Close()
	found, size := map[string]bool{}, 0
	chunk := make([]byte, 1<<20)
	for line := range strings.Lines(string(maps)) {
		var from, to uint64
		var mode string
		if _, err := fmt.Sscanf(line, "%x-%x %s", &from, &to, &mode); err != nil {
			t.Fatalf("%q: %v", line, err)
		}
		if mode[0] != 'r' {
			continue
		}
		for at := from; at < to; at += uint64(len(chunk) - n.longest) { // chunks overlap by the longest needle
			part := chunk[:min(uint64(len(chunk)), to-at)]
			if read, err := memory.ReadAt(part, int64(at)); err != nil && !isMapped(pid, line) {
				part = part[:read] // the process has unmapped some of it meanwhile
			} else if err != nil {
				// Kernel pages and memfd_secret mappings are unreadable.
				if fields := strings.Fields(line); len(fields) < 6 {
					t.Errorf("process %d: memory that cannot be read: %s%v", pid, line, err)
				}
				break
			}
			n.Search(part, found)
			size += len(part)
			if to-at <= uint64(len(chunk)) {
				break
			}
		}
	}
	if size < 10<<20 {
		t.Errorf("process %d: %d bytes of memory are too few for it", pid, size)
	}
	return found
}

// isMapped reports whether a process still has the line of its memory map. It does if the map is unreadable.
func isMapped(pid int, line string) bool {
	maps, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", pid))
	return err != nil || strings.Contains(string(maps), line)
}

// SearchFiles returns the names of the secrets in the files under a directory, except in the skipped
// subdirectories.
func (n *Needles) SearchFiles(t *testing.T, dir string, skipped ...string) map[string]bool {
	t.Helper()
	found, files := map[string]bool{}, 0
	if err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		for _, b := range skipped {
			if path == b {
				return filepath.SkipDir
			}
		}
		if !d.Type().IsRegular() {
			return nil
		}
		text, err := os.ReadFile(path)
		if errors.Is(err, fs.ErrNotExist) { // SQLite may have removed it
			return nil
		}
		n.Search(text, found)
		files++
		return err
	}); err != nil {
		t.Fatal(err)
	}
	if files == 0 {
		t.Errorf("%s has no files", dir)
	}
	return found
}
