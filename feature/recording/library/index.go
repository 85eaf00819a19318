package library

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

// timestampPrecision bounds that of file systems. A directory that has changed more recently can
// change again without a new modification time.
const timestampPrecision = 2 * time.Second

// index lists the parts in a directory. It parses a manifest again only after it has changed.
type index struct {
	dir string

	mu         sync.Mutex
	entries    []*indexEntry // by name
	modifiedAt time.Time     // of dir, when entries was read; zero if that was too recent to rely on
}

type indexEntry struct {
	name       string
	part       Part      // zero while the manifest cannot be read
	modifiedAt time.Time // of the manifest
}

// list returns the parts of the given rooms, or of all if rooms is nil. A part never changes its room,
// so the files of other rooms are read only once.
func (x *index) list(rooms []string) ([]Part, error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if err := x.readNames(rooms == nil); err != nil {
		return nil, err
	}
	isWanted := matchRooms(rooms)
	var parts []Part
	for _, e := range x.entries {
		if (e.part.ID == "" || isWanted(e.part.Room)) && e.refresh(x.dir) && isWanted(e.part.Room) {
			parts = append(parts, e.part)
		}
	}
	return parts, nil
}

// listRoomsSince returns the rooms of the parts whose IDs are not less than the given one.
func (x *index) listRoomsSince(id string) (rooms []string, _ error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if err := x.readNames(false); err != nil {
		return nil, err
	}
	first, _ := searchEntries(x.entries, id)
	for _, e := range x.entries[first:] {
		if e.part.ID != "" || e.refresh(x.dir) {
			rooms = append(rooms, e.part.Room)
		}
	}
	return rooms, nil
}

// readNames adds and removes entries if the directory has changed, or with force. It needs x.mu.
func (x *index) readNames(force bool) error {
	info, err := os.Stat(x.dir)
	if err != nil || !force && info.ModTime().Equal(x.modifiedAt) {
		return err
	}
	isSettled := time.Since(info.ModTime()) > timestampPrecision
	files, err := os.ReadDir(x.dir)
	if err != nil {
		return err
	}
	entries := make([]*indexEntry, 0, len(x.entries))
	for _, f := range files {
		if i, known := searchEntries(x.entries, f.Name()); known {
			entries = append(entries, x.entries[i])
		} else if validID().MatchString(f.Name()) {
			entries = append(entries, &indexEntry{name: f.Name()})
		}
	}
	if x.entries, x.modifiedAt = entries, (time.Time{}); isSettled {
		x.modifiedAt = info.ModTime()
	}
	return nil
}

func searchEntries(entries []*indexEntry, name string) (int, bool) {
	return slices.BinarySearchFunc(entries, name, func(e *indexEntry, name string) int { return strings.Compare(e.name, name) })
}

// refresh reports whether the entry is a part.
func (e *indexEntry) refresh(root string) bool {
	dir := filepath.Join(root, e.name)
	info, err := os.Stat(filepath.Join(dir, "manifest.json"))
	if err == nil && (e.part.ID == "" || e.part.Running || !e.modifiedAt.Equal(info.ModTime())) {
		e.part, err = readPart(dir)
		e.modifiedAt = info.ModTime()
	}
	if err != nil || e.part.ID != e.name {
		e.part = Part{}
	}
	return e.part.ID != ""
}

// matchRooms returns a function that accepts the given rooms, or all if rooms is nil.
func matchRooms(rooms []string) func(room string) bool {
	set := make(map[string]bool, len(rooms))
	for _, room := range rooms {
		set[room] = true
	}
	return func(room string) bool { return rooms == nil || set[room] }
}
