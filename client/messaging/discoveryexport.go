package messaging

import (
	"archive/zip"
	"context"
	"crypto/sha256"
	"encoding/csv"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

const (
	discoveryFormat = 1
	// partBytes bounds the records that an export holds in memory.
	partBytes = 64 << 20
)

var csvColumns = []string{
	"created", "space", "title", "sequence", "version", "revision", "thread", "kind", "sender", "senderName", "senderEmail",
	"replaced", "deletedBy", "unreadable", "text", "meeting", "accounts", "fileNames", "filePaths",
}

var safeExtension = regexp.MustCompile(`^\.[A-Za-z0-9]{1,10}$`)

type discoveryManifest struct {
	Format   int                 `json:"format"`
	Officer  string              `json:"officer"`
	Exported time.Time           `json:"exported"`
	Query    wire.DiscoveryQuery `json:"query"`
	Records  int                 `json:"records"`
	Spaces   []SpaceRecord       `json:"spaces"`
	People   []exportPerson      `json:"people"`
	Entries  []discoveryEntry    `json:"entries"`
}

// discoveryEntry describes an entry of the archive.
type discoveryEntry struct {
	Path   string `json:"path"`
	SHA256 string `json:"sha256"`
	Error  string `json:"error,omitempty"` // why a file is incomplete
}

// discoveryExporter writes one archive.
type discoveryExporter struct {
	compliance Compliance
	archive    *zip.Writer
	manifest   discoveryManifest
	spaces     map[string]SpaceRecord
	people     map[string]Person // also those that the directory does not have
	files      map[string]bool   // paths that have been written

	last     Record // the states of a message follow each other
	messages int

	part  []Record // not written yet
	parts int
}

// ExportSummary counts the content of an export.
type ExportSummary struct {
	Records, Files int
	// Incomplete is the number of files that are no longer stored or cannot be decrypted.
	Incomplete int
	// Messages counts each message once, however many of its states are among the records.
	Messages int
}

// Export writes all matches of a query with their files as a ZIP archive, in the format of
// docs/reference/compliance.md. After an error the archive is incomplete and cannot be opened.
func (c Compliance) Export(ctx context.Context, query DiscoveryQuery, w io.Writer) (ExportSummary, error) {
	custodians := custodianResolver{c.client.readDirectory}
	if err := custodians.resolveLists(ctx, &query.Senders, &query.Members); err != nil {
		return ExportSummary{}, err
	}
	e := &discoveryExporter{compliance: c, archive: zip.NewWriter(w), spaces: map[string]SpaceRecord{}, people: map[string]Person{}, files: map[string]bool{}}
	e.manifest = discoveryManifest{
		Format: discoveryFormat, Officer: c.client.account, Exported: time.Now().UTC().Truncate(time.Second), Query: wire.DiscoveryQuery(query),
		Spaces: []SpaceRecord{}, People: []exportPerson{},
	}
	for size, more := 0, true; more; more = query.Cursor != "" {
		page, err := c.Search(ctx, query)
		if err == nil {
			err = e.addPage(ctx, page)
		}
		for _, r := range page.Records {
			size += len(r.Text) + 512
		}
		if query.Cursor = page.Cursor; err == nil && (size >= partBytes || page.Cursor == "") {
			size, err = 0, e.writePart()
		}
		if err != nil {
			return ExportSummary{}, err
		}
	}
	summary := ExportSummary{Records: e.manifest.Records, Files: len(e.files), Messages: e.messages}
	for _, entry := range e.manifest.Entries {
		if entry.Error != "" {
			summary.Incomplete++
		}
	}
	if err := e.writeManifest(); err != nil {
		return summary, err
	}
	return summary, e.archive.Close()
}

func (e *discoveryExporter) addPage(ctx context.Context, page Records) error {
	accounts := []string{e.manifest.Officer}
	for _, s := range page.Spaces {
		e.spaces[s.ID], accounts = s, slices.Concat(accounts, s.Members, s.FormerMembers)
	}
	for _, r := range page.Records {
		if !isSameMessage(e.last, r) {
			e.messages++
		}
		e.last, accounts = r, append(accounts, r.Sender)
		for _, f := range r.Files {
			if err := e.writeFile(ctx, r, f); err != nil {
				return err
			}
		}
	}
	e.part, e.manifest.Records = append(e.part, page.Records...), e.manifest.Records+len(page.Records)
	accounts = slices.DeleteFunc(accounts, func(account string) bool {
		known := e.people[account].Account != ""
		if !known {
			e.people[account] = Person{Account: account}
		}
		return known
	})
	people, err := e.compliance.client.LookUpPeople(ctx, accounts...)
	for _, person := range people {
		e.people[person.Account] = person
	}
	return err
}

// writeEntry adds an entry, and lists it in the manifest also if write fails.
func (e *discoveryExporter) writeEntry(name string, write func(io.Writer) error) error {
	entry, err := e.archive.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Deflate, Modified: e.manifest.Exported})
	if err != nil {
		return err
	}
	hash := sha256.New()
	err = write(io.MultiWriter(entry, hash))
	listed := discoveryEntry{Path: name, SHA256: hex.EncodeToString(hash.Sum(nil))}
	if hasCode(err, wire.CodeNotFound) || errors.Is(err, ErrUnreadable) {
		listed.Error, err = err.Error(), nil
	}
	e.manifest.Entries = append(e.manifest.Entries, listed)
	return err
}

// Path returns the relative path under which exports and archives store a file of the record. Of the
// name that the sender has chosen, it has only a plain extension. The numbers keep a message or an edit
// that repeats a file ID from replacing that file.
func (r Record) Path(f File) string {
	extension := path.Ext(f.Name)
	if !safeExtension.MatchString(extension) {
		extension = ""
	}
	return fmt.Sprintf("files/%s/%d-%d-%s%s", url.PathEscape(r.Space), r.Sequence, r.Revision, f.ID, extension)
}

func (e *discoveryExporter) writeFile(ctx context.Context, r Record, f File) error {
	name := r.Path(f)
	if e.files[name] {
		return nil
	}
	e.files[name] = true
	return e.writeEntry(name, func(w io.Writer) error {
		_, err := io.Copy(w, e.compliance.OpenFile(ctx, r, f))
		return err
	})
}

func (e *discoveryExporter) writePart() error {
	e.parts++
	name := fmt.Sprintf("messages-%04d", e.parts)
	defer func() { e.part = nil }()
	if err := e.writeEntry(name+".jsonl", func(w io.Writer) error {
		for _, r := range e.part {
			if err := json.NewEncoder(w).Encode(r); err != nil {
				return err
			}
		}
		return nil
	}); err != nil {
		return err
	}
	return e.writeEntry(name+".csv", func(w io.Writer) error {
		if _, err := io.WriteString(w, "\uFEFF"); err != nil { // without it, Excel does not read UTF-8
			return err
		}
		rows := [][]string{csvColumns}
		for _, r := range e.part {
			rows = append(rows, e.formatRow(r))
		}
		return csv.NewWriter(w).WriteAll(rows)
	})
}

func (e *discoveryExporter) formatRow(r Record) (row []string) {
	var names, paths []string
	for _, f := range r.Files {
		names, paths = append(names, f.Name), append(paths, r.Path(f))
	}
	sender := e.people[r.Sender]
	if r.Webhook != nil && r.Webhook.Mail {
		sender.Name = r.Webhook.Name + " (unverified mail from " + r.Webhook.Username + ")"
	} else if r.Webhook != nil {
		sender.Name = r.Webhook.Name + " (webhook)"
	}
	for _, value := range []any{
		r.Created, r.Space, e.spaces[r.Space].Title, r.Sequence, r.Version, r.Revision, r.Thread, r.Kind, r.Sender, sender.Name, sender.Email,
		r.Replaced, r.DeletedBy, r.Unreadable, r.Text, r.Meeting, strings.Join(r.Accounts, " "), strings.Join(names, "\n"), strings.Join(paths, "\n"),
	} {
		if t, isTime := value.(time.Time); isTime && t.IsZero() {
			value = ""
		} else if isTime {
			value = t.UTC().Format("2006-01-02T15:04:05.000000Z")
		}
		row = append(row, escapeCell(fmt.Sprint(value)))
	}
	return row
}

// escapeCell puts an apostrophe before text that a spreadsheet would evaluate as a formula. That
// includes text after a semicolon, a tab or a line break, where a spreadsheet that is set to another
// separator begins a cell.
func escapeCell(text string) string {
	var out strings.Builder
	atStart := true
	for _, r := range text {
		if atStart && strings.ContainsRune("=+-@＝＋－＠", r) {
			out.WriteByte('\'')
		}
		out.WriteRune(r)
		atStart = strings.ContainsRune(";\t\r\n", r) || atStart && (r == '"' || unicode.IsSpace(r) || !unicode.IsGraphic(r))
	}
	return out.String()
}

func (e *discoveryExporter) writeManifest() error {
	m := e.manifest
	for _, id := range slices.Sorted(maps.Keys(e.spaces)) {
		m.Spaces = append(m.Spaces, e.spaces[id])
	}
	for _, account := range slices.Sorted(maps.Keys(e.people)) {
		person := e.people[account]
		m.People = append(m.People, exportPerson{person.Account, person.Name, person.Email})
	}
	return e.writeEntry("export.json", func(w io.Writer) error {
		encoder := json.NewEncoder(w)
		encoder.SetIndent("", "  ")
		return encoder.Encode(m)
	})
}
