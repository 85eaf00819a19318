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
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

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
	if begin, err := readPath(path, org, last, nil); err == nil && begin.Seq <= previous.Seq {
		return atomicfile.Sync(dir)
	}
	return atomicfile.Put(path, content.Bytes(), 0o600)
}

func readPath(path, org string, last audit.Anchor, visit func(audit.Anchor)) (audit.Anchor, error) {
	f, err := os.Open(path)
	if err != nil {
		return audit.Anchor{}, err
	}
	defer f.Close()
	content, err := gzip.NewReader(f)
	if err != nil {
		return audit.Anchor{}, err
	}
	return readLines(content, org, last, visit)
}

// readLines checks that the rows lead to last, and returns the row that precedes them.
func readLines(content io.Reader, org string, last audit.Anchor, visit func(audit.Anchor)) (previous audit.Anchor, _ error) {
	lines := bufio.NewScanner(content)
	lines.Buffer(nil, maxLineBytes)
	var h header
	if !lines.Scan() || json.Unmarshal(lines.Bytes(), &h) != nil || h.Format != 1 || h.Chain != org || h.After < 0 || h.After >= last.Seq {
		return previous, errors.New("not an archive of this chain")
	}
	hash, _ := hex.DecodeString(h.Previous) // a wrong one does not lead to last
	previous.Seq = h.After
	copy(previous.Hash[:], hash)
	position := previous
	for lines.Scan() {
		var r Record
		if json.Unmarshal(lines.Bytes(), &r) != nil || r.Row != position.Seq+1 || r.Row > last.Seq {
			return previous, fmt.Errorf("row %d is missing or malformed", position.Seq+1)
		}
		if position = chainRow(position, r.toRow(org)); visit != nil {
			visit(position)
		}
	}
	if lines.Err() == nil && position != last {
		return previous, errors.New("rows were modified or removed")
	}
	return previous, lines.Err()
}

// Verify follows a chain back from its checkpoint, through the files in some directories. It returns
// the first row that it has verified. The oldest files may be absent, unless an anchor is in them.
func Verify(dirs []string, org string, archived audit.Anchor, anchors []audit.Anchor) (first int64, problems []audit.Problem) {
	paths := map[string]string{}
	for _, dir := range dirs {
		entries, _ := os.ReadDir(dir) // its files are then reported as missing
		for _, e := range entries {
			paths[e.Name()] = filepath.Join(dir, e.Name())
		}
	}
	hasOlder := func(last audit.Anchor) bool {
		return slices.ContainsFunc(slices.Collect(maps.Keys(paths)), func(name string) bool {
			return strings.HasPrefix(name, org+"_") && name < formatName(org, audit.Anchor{Seq: last.Seq})
		})
	}
	anchors, last := slices.Clone(anchors), archived
	for last.Seq > 0 {
		name := formatName(org, last)
		if paths[name] == "" {
			if last == archived || hasOlder(last) {
				problems = append(problems, audit.Problem{Seq: last.Seq, What: "the archive " + name + " is missing"})
			}
			break
		}
		previous, err := readPath(paths[name], org, last, func(row audit.Anchor) {
			anchors = slices.DeleteFunc(anchors, func(a audit.Anchor) bool { return a == row })
		})
		if err != nil {
			problems = append(problems, audit.Problem{Seq: last.Seq, What: name + ": " + err.Error()})
			break
		}
		last = previous
	}
	for _, a := range anchors {
		problems = append(problems, audit.Problem{Seq: a.Seq, What: "named by an anchor, but in no archive with that hash"})
	}
	return last.Seq + 1, problems
}
