package auditarchive

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/kms/audit"
)

const maxLineBytes = 128 << 10

// header is the first line of a file. A Record follows on each further line.
type header struct {
	Format   int    `json:"format"`
	Chain    string `json:"chain"`
	After    int64  `json:"after"`
	Previous string `json:"previous"` // the hash of the row After, in hex
}

// Record is the JSON of a row.
type Record struct {
	Row      int64         `json:"row"`
	Time     time.Time     `json:"time"`
	Event    string        `json:"event"`
	Outcome  audit.Outcome `json:"outcome"`
	Actor    string        `json:"actor,omitempty"`
	Client   string        `json:"client,omitempty"`
	Service  string        `json:"service,omitempty"`
	Via      string        `json:"via,omitempty"`
	Object   string        `json:"object,omitempty"`
	Resource string        `json:"resource,omitempty"`
	Reason   string        `json:"reason,omitempty"`
}

// NewRecord returns the record of a row.
func NewRecord(r audit.Row) Record {
	return Record{r.Seq, r.At.UTC(), r.Event, r.Outcome, r.Actor, r.Client, r.Service, r.Via, r.Object, r.Resource, r.Reason}
}

func (r Record) toRow(org string) audit.Row {
	return audit.Row{Seq: r.Row, At: r.Time, Entry: audit.Entry{
		Org: org, Event: r.Event, Outcome: r.Outcome, Reason: r.Reason, Actor: r.Actor, Client: r.Client, Service: r.Service, Via: r.Via, Object: r.Object, Resource: r.Resource,
	}}
}

// formatName includes the hash, because a restored database continues its chain differently.
func formatName(org string, last audit.Anchor) string {
	return fmt.Sprintf("%s_%012d_%x.jsonl.gz", org, last.Seq, last.Hash[:8])
}

func writeFile(dir, org string, previous, last audit.Anchor, rows []audit.Row) error {
	var content bytes.Buffer
	compressor := gzip.NewWriter(&content)
	lines := json.NewEncoder(compressor)
	err := lines.Encode(header{1, org, previous.Seq, hex.EncodeToString(previous.Hash[:])})
	for _, r := range rows {
		err = errors.Join(err, lines.Encode(NewRecord(r)))
	}
	if err := errors.Join(err, compressor.Close(), os.MkdirAll(dir, 0o700), atomicfile.Sync(filepath.Dir(dir))); err != nil {
		return err
	}
	// A file of this name may begin earlier: the database was then restored to a later checkpoint.
	path := filepath.Join(dir, formatName(org, last))
	if s, err := readPath(path, nil); err == nil && s.last == last && s.previous.Seq <= previous.Seq {
		return atomicfile.Sync(dir)
	}
	return atomicfile.Put(path, content.Bytes(), 0o600)
}

// fileName is what the name of a file says about its last row.
type fileName struct {
	org        string
	seq        int64
	hashPrefix string // in hex
}

var namePattern = lazyregexp.New(`^(.+)_([0-9]{12,18})_([0-9a-f]{16})\.jsonl\.gz$`)

func parseName(name string) (_ fileName, ok bool) {
	match := namePattern().FindStringSubmatch(name)
	if match == nil {
		return fileName{}, false
	}
	seq, _ := strconv.ParseInt(match[2], 10, 64) // 18 digits fit
	return fileName{match[1], seq, match[3]}, true
}

// span is the rows of a file: those after previous, up to last.
type span struct{ previous, last audit.Anchor }

func (s span) countRows() int64 { return s.last.Seq - s.previous.Seq }

// CheckFile returns the number of records in a file, and fails unless they lead to the hash in its name.
func CheckFile(name string, compressed io.Reader) (records int64, err error) {
	s, err := readFile(name, compressed, nil)
	return s.countRows(), err
}

func readPath(path string, visit func(audit.Row)) (span, error) {
	f, err := os.Open(path)
	if err != nil {
		return span{}, err
	}
	defer f.Close()
	return readFile(filepath.Base(path), f, visit)
}

// readFile is the only reader of archives. The rows that visit receives are valid only if it succeeds.
func readFile(name string, compressed io.Reader, visit func(audit.Row)) (span, error) {
	want, ok := parseName(name)
	if !ok {
		return span{}, errors.New("not the name of an archive")
	}
	content, err := gzip.NewReader(compressed)
	if err != nil {
		return span{}, err
	}
	return readLines(content, want, visit)
}

func readLines(content io.Reader, want fileName, visit func(audit.Row)) (span, error) {
	lines := bufio.NewScanner(content)
	lines.Buffer(nil, maxLineBytes)
	var h header
	if !lines.Scan() || json.Unmarshal(lines.Bytes(), &h) != nil || h.Format != 1 || h.Chain != want.org || h.After < 0 || h.After >= want.seq {
		return span{}, errors.New("not an archive of this chain")
	}
	hash, _ := hex.DecodeString(h.Previous) // a wrong one does not lead to the last row
	previous := audit.Anchor{Seq: h.After}
	copy(previous.Hash[:], hash)
	position := previous
	for lines.Scan() {
		var r Record
		if json.Unmarshal(lines.Bytes(), &r) != nil || r.Row != position.Seq+1 || r.Row > want.seq {
			return span{}, fmt.Errorf("row %d is missing or malformed", position.Seq+1)
		}
		row := r.toRow(want.org)
		position = chainRow(position, row)
		if row.Hash = position.Hash; visit != nil {
			visit(row)
		}
	}
	if err := lines.Err(); err != nil {
		return span{}, err
	}
	if position.Seq != want.seq || hex.EncodeToString(position.Hash[:8]) != want.hashPrefix {
		return span{}, errors.New("rows were modified or removed")
	}
	return span{previous, position}, nil
}
