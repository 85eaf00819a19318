package messaging

import (
	"archive/zip"
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

// exportFormat is the version of the format in docs/reference/messaging-export.md.
const exportFormat = 1

type exportManifest struct {
	Format   int            `json:"format"`
	Account  string         `json:"account"`
	Exported time.Time      `json:"exported"`
	Spaces   []exportSpace  `json:"spaces"`
	People   []exportPerson `json:"people"`
}

type exportPerson struct {
	Account string `json:"account"`
	Name    string `json:"name"`
	Email   string `json:"email"`
}

type exportSpace struct {
	ID          string            `json:"id"`
	Title       string            `json:"title,omitempty"`
	Peer        string            `json:"peer,omitempty"`
	Members     []string          `json:"members"`
	Messages    int64             `json:"messages"`
	FailedFiles map[string]string `json:"failedFiles,omitempty"` // errors by path
	Error       string            `json:"error,omitempty"`
}

type exportMessage struct {
	Sequence  int64               `json:"sequence"`
	Kind      Kind                `json:"kind"`
	Sender    string              `json:"sender"`
	Webhook   *WebhookSender      `json:"webhook,omitempty"`
	Created   time.Time           `json:"created"`
	Thread    int64               `json:"thread,omitempty"`
	Revision  int64               `json:"revision,omitempty"`
	Deleted   bool                `json:"deleted,omitempty"`
	Text      string              `json:"text,omitempty"`
	Meeting   string              `json:"meeting,omitempty"`
	Accounts  []string            `json:"accounts,omitempty"`
	ChangedBy map[string]string   `json:"changedBy,omitempty"`
	Reactions map[string][]string `json:"reactions,omitempty"`
	Files     []exportFile        `json:"files,omitempty"`
	Error     string              `json:"error,omitempty"`
}

type exportFile struct {
	Name string `json:"name"`
	Type string `json:"type,omitempty"`
	Size int64  `json:"size"`
	Path string `json:"path"`

	file File
}

// exporter writes one archive.
type exporter struct {
	client   *Client
	archive  *zip.Writer
	manifest exportManifest
	accounts map[string]bool // that the archive names
}

// Export writes all the account's spaces and their files, decrypted, as a ZIP archive in the format
// of docs/reference/messaging-export.md. Content that cannot be decrypted is marked in the archive.
// After an error the archive is incomplete and cannot be opened.
func (c *Client) Export(ctx context.Context, w io.Writer) error {
	states, err := c.listStates(ctx)
	if err != nil {
		return err
	}
	e := &exporter{client: c, archive: zip.NewWriter(w), accounts: map[string]bool{c.account: true}, manifest: exportManifest{
		Format: exportFormat, Account: c.account, Exported: time.Now().UTC().Truncate(time.Second), Spaces: []exportSpace{}, People: []exportPerson{},
	}}
	for _, state := range states {
		if !wire.IsSpaceID(state.ID) { // it becomes a path in the archive
			return errors.New("messaging: the appliance listed a malformed space ID")
		}
		if err := e.writeSpace(ctx, state); err != nil {
			return fmt.Errorf("messaging: export space %s: %w", state.ID, err)
		}
	}
	if err := e.writeManifest(ctx); err != nil {
		return err
	}
	return e.archive.Close()
}

func (e *exporter) createEntry(name string) (io.Writer, error) {
	return e.archive.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Deflate, Modified: e.manifest.Exported})
}

func (e *exporter) createJSONEntry(name string) (*json.Encoder, error) {
	entry, err := e.createEntry(name)
	encoder := json.NewEncoder(entry)
	encoder.SetEscapeHTML(false)
	return encoder, err
}

func (e *exporter) writeManifest(ctx context.Context) error {
	people, err := e.client.LookUpPeople(ctx, slices.Sorted(maps.Keys(e.accounts))...)
	if err != nil {
		return err
	}
	for _, person := range people {
		e.manifest.People = append(e.manifest.People, exportPerson{person.Account, person.Name, person.Email})
	}
	encoder, err := e.createJSONEntry("export.json")
	if err != nil {
		return err
	}
	encoder.SetIndent("", "  ")
	return encoder.Encode(e.manifest)
}

func (e *exporter) writeSpace(ctx context.Context, state wire.Space) error {
	info, err := e.client.describe(ctx, state)
	if err != nil {
		return err
	}
	space, summary := newSpace(e.client, state), exportSpace{ID: state.ID, Title: info.Title, Peer: info.Peer, Members: []string{}}
	if info.TitleErr != nil {
		summary.Error = info.TitleErr.Error()
	}
	members, err := space.Members().List(ctx)
	for _, member := range members {
		summary.Members, e.accounts[member.Account] = append(summary.Members, member.Account), true
	}
	if err == nil || state.Peer != "" && isForbidden(err) { // a direct space keeps its history
		err = e.writeMessages(ctx, space, &summary)
	}
	if isForbidden(err) || hasCode(err, wire.CodeNotFound) {
		summary.Error, err = "the account is no longer a member", nil
	}
	e.manifest.Spaces = append(e.manifest.Spaces, summary)
	return err
}

func (e *exporter) writeMessages(ctx context.Context, space *Space, summary *exportSpace) error {
	encoder, err := e.createJSONEntry("spaces/" + space.id + "/messages.jsonl")
	if err != nil {
		return err
	}
	var files []exportFile // an archive has one open entry at a time
	for after, more := int64(0), true; more; {
		var page wire.Messages
		path := fmt.Sprintf("%s/history?limit=%d&after=%d", space.path(), wire.MaxPageSize, after)
		if err := e.client.api.call(ctx, http.MethodGet, path, nil, &page); err != nil {
			return err
		}
		messages, err := space.newDecrypter().decryptAll(ctx, page.Messages)
		if err != nil {
			return err
		}
		for _, m := range messages {
			record := e.convertMessage(m)
			if err := encoder.Encode(record); err != nil {
				return err
			}
			after, files = m.Sequence, append(files, record.Files...)
			summary.Messages++
		}
		more = page.More && len(page.Messages) > 0
	}
	summary.FailedFiles = map[string]string{}
	for _, f := range files {
		err := e.writeFile(f.Path, space.OpenFile(ctx, f.file))
		if _, refused := errors.AsType[*Error](err); errors.Is(err, ErrUnreadable) || refused && !isTransient(err) {
			summary.FailedFiles[f.Path] = err.Error()
		} else if err != nil {
			return err
		}
	}
	return nil
}

// writeFile creates no entry if the first chunk fails.
func (e *exporter) writeFile(path string, content io.Reader) error {
	reader := bufio.NewReader(content)
	if _, err := reader.Peek(1); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	entry, err := e.createEntry(path)
	if err == nil {
		_, err = io.Copy(entry, reader)
	}
	return err
}

// sanitizeFileName returns a name that is one path element on every system. It keeps the end, which
// has the extension.
func sanitizeFileName(name string) string {
	const maxRunes = 50
	runes := []rune(strings.ReplaceAll(name, "..", "_"))
	runes = runes[max(0, len(runes)-maxRunes):]
	for i, r := range runes {
		if !unicode.IsLetter(r) && !unicode.IsNumber(r) && !unicode.IsMark(r) && r != '.' && r != '-' {
			runes[i] = '_'
		}
	}
	return strings.TrimRight(string(runes), ".")
}

func (e *exporter) convertMessage(m Message) exportMessage {
	e.accounts[m.Sender] = true
	for account, actor := range m.ChangedBy {
		e.accounts[account], e.accounts[actor] = true, true
	}
	delete(e.accounts, "") // the sender of a notice with several authors
	out := exportMessage{
		Sequence: m.Sequence, Kind: m.Kind, Sender: m.Sender, Created: m.Created.UTC(), Thread: m.Thread, Revision: m.Revision, Deleted: m.Deleted,
		Text: m.Text, Meeting: m.Meeting, Accounts: m.Accounts, ChangedBy: m.ChangedBy, Reactions: m.Reactions, Webhook: m.Webhook,
	}
	for i, f := range m.Files {
		path := fmt.Sprintf("spaces/%s/files/%d-%d-%s", m.Space, m.Sequence, i+1, sanitizeFileName(f.Name))
		out.Files = append(out.Files, exportFile{f.Name, f.Type, f.Size, path, f})
	}
	if m.Err != nil {
		out.Error = m.Err.Error()
	}
	return out
}
