package store

import (
	"bytes"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"strconv"
)

// position is what a database must at least contain, because it has acknowledged it.
type position struct {
	Epoch     int64           `json:"epoch"`
	Promotion int             `json:"promotion,omitempty"` // as in pgconfig.Fence
	Commits   map[int64]int64 `json:"commits"`             // by lane
	WrittenAt int64           `json:"writtenAt"`
}

// positions is the content of RewindConfig.File.
type positions struct {
	Writer int64 `json:"writer"`
	// Databases is keyed by the first epoch, because a database that was replaced may come back.
	Databases map[int64]position `json:"databases"`
}

func (p positions) clone() positions {
	p.Databases = maps.Clone(p.Databases)
	for id, known := range p.Databases {
		known.Commits = maps.Clone(known.Commits)
		p.Databases[id] = known
	}
	return p
}

// encode returns one line with a checksum. It is written in place and never synchronized, because an old
// or torn line can hide a rewind but cannot invent one.
func (p positions) encode() []byte {
	text, _ := json.Marshal(p) // the type has nothing that cannot be encoded
	return fmt.Appendf(nil, "%08x %s\n", crc32.ChecksumIEEE(text), text)
}

// decodePositions returns the positions of a new writer if the first line is not valid.
func decodePositions(file []byte) (p positions) {
	line, _, _ := bytes.Cut(file, []byte("\n"))
	prefix, text, _ := bytes.Cut(line, []byte(" "))
	sum, err := strconv.ParseUint(string(prefix), 16, 32)
	if err != nil || uint32(sum) != crc32.ChecksumIEEE(text) || json.Unmarshal(text, &p) != nil || p.Databases == nil {
		return positions{Writer: rand.Int64(), Databases: map[int64]position{}}
	}
	maps.DeleteFunc(p.Databases, func(_ int64, known position) bool { return known.Commits == nil })
	return p
}
