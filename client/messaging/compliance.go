package messaging

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

// Compliance calls the eDiscovery and archive services, and lists DLP alerts (docs/administer/compliance.md).
// Its methods fail with the code "forbidden" unless the account has the role compliance, and with
// ErrNoConsent unless the organization has enabled the service. Every call is audited.
type Compliance struct{ client *Client }

// Compliance returns the operations of compliance officers.
func (c *Client) Compliance() Compliance { return Compliance{c} }

// DiscoveryQuery selects records. They must meet all conditions that are set, and one item of each list.
type DiscoveryQuery struct {
	Matter  string    // reference for the audit log
	Text    string    // keywords for the text and the file names (docs/administer/compliance.md#keywords)
	Senders []string  // accounts, or addresses, which select every account that has or last had them
	Members []string  // likewise; selects the spaces that one of them is or was a member of
	Spaces  []string  // IDs
	From    time.Time // earliest time of sending
	Until   time.Time // exclusive
	Cursor  string    // of the previous page
	Limit   int       // of a page; the default and the maximum is 1000
}

// Record is one state of a message.
type Record struct {
	Space    string
	Sequence int64
	Version  int64 // orders the states; unique in the space
	Kind     Kind
	Sender   string
	Webhook  *WebhookSender // set if an incoming webhook is the sender
	Created  time.Time
	Thread   int64
	Revision int64
	// Replaced is set in an earlier state that a legal hold has preserved.
	Replaced time.Time
	// DeletedBy is an account, or "policy". A preserved state of a deleted message has it too.
	DeletedBy  string
	Text       string
	Meeting    string
	Accounts   []string            // that are mentioned, or that joined or left
	Reactions  map[string][]string // accounts by emoji
	Files      []File
	Unreadable bool // the content cannot be decrypted

	service    string // that has returned it
	whiteboard string
}

// MarshalJSON encodes the record as in an export, without the keys of its files.
func (r Record) MarshalJSON() ([]byte, error) {
	out := wire.Record{
		Space: r.Space, Sequence: r.Sequence, Version: r.Version, Kind: string(r.Kind), Sender: r.Sender, Created: r.Created, Thread: r.Thread,
		Revision: r.Revision, Replaced: r.Replaced, DeletedBy: r.DeletedBy, Text: r.Text, Meeting: r.Meeting, Accounts: r.Accounts,
		Reactions: r.Reactions, Unreadable: r.Unreadable, Webhook: (*wire.WebhookSender)(r.Webhook), Whiteboard: r.whiteboard,
	}
	for _, f := range r.Files {
		out.Files = append(out.Files, wire.RecordFile{ID: f.ID, Name: f.Name, Type: f.Type, Size: f.Size})
	}
	return json.Marshal(out)
}

// SpaceRecord is the present state of a space.
type SpaceRecord struct {
	ID            string   `json:"id"`
	Kind          string   `json:"kind"` // "direct" or "group"
	Title         string   `json:"title,omitempty"`
	Members       []string `json:"members"`
	FormerMembers []string `json:"formerMembers,omitempty"` // in eDiscovery only
}

// Records is a page of records.
type Records struct {
	Records []Record
	Spaces  []SpaceRecord // those of the records
	Cursor  string
}

// call repeats a refused request if the token has been refreshed: it can expire during an outage.
func (c Compliance) call(ctx context.Context, service, operation string, request, output any) (refusal error) {
	for refused := ""; ; {
		session, err := c.client.identity.Session(ctx)
		if err != nil || session.CloudToken == refused {
			return cmp.Or(err, refusal)
		}
		err = c.client.Services().Call(ctx, service, operation, wire.OfficerRequest[any]{Token: session.CloudToken, Request: request}, output)
		if !hasCode(err, wire.CodeForbidden) {
			return err
		}
		refused, refusal = session.CloudToken, err
	}
}

func (c Compliance) readRecords(ctx context.Context, service, operation string, request any) (Records, error) {
	var page wire.Records
	if err := c.call(ctx, service, operation, request, &page); err != nil {
		return Records{}, err
	}
	return convertRecords(service, page), nil
}

func convertRecords(service string, page wire.Records) Records {
	out := Records{Cursor: page.Cursor}
	for _, s := range page.Spaces {
		out.Spaces = append(out.Spaces, SpaceRecord(s))
	}
	for _, r := range page.Records {
		record := Record{
			Space: r.Space, Sequence: r.Sequence, Version: r.Version, Kind: Kind(r.Kind), Sender: r.Sender, Created: r.Created, Thread: r.Thread,
			Revision: r.Revision, Replaced: r.Replaced, DeletedBy: r.DeletedBy, Text: r.Text, Meeting: r.Meeting, Accounts: r.Accounts,
			Reactions: r.Reactions, Unreadable: r.Unreadable, Webhook: (*WebhookSender)(r.Webhook), service: service, whiteboard: r.Whiteboard,
		}
		for _, f := range r.Files {
			if wire.IsFileID(f.ID) && len(f.Key) == len(File{}.Key) {
				record.Files = append(record.Files, File{ID: f.ID, Key: [32]byte(f.Key), Size: f.Size, Name: f.Name, Type: f.Type})
			}
		}
		out.Records = append(out.Records, record)
	}
	return out
}

// Search returns a page of matches, ordered by space, sequence number and version. The search is
// complete when the cursor is empty; a page before that may have no records.
func (c Compliance) Search(ctx context.Context, query DiscoveryQuery) (Records, error) {
	custodians := custodianResolver{c.client.readDirectory}
	if err := custodians.resolveLists(ctx, &query.Senders, &query.Members); err != nil {
		return Records{}, err
	}
	return c.readRecords(ctx, wire.DiscoveryService, wire.ScanOperation, wire.DiscoveryQuery(query))
}

// Events returns the next changes of a feed, waiting for one for up to 20 seconds. A new feed begins
// with the existing history. Pass the cursor of the last page that is safely stored: that
// acknowledges the page, whose changes are otherwise returned again.
func (c Compliance) Events(ctx context.Context, feed, cursor string, wait time.Duration) (Records, error) {
	query := wire.EventsQuery{Feed: feed, Cursor: cursor, Wait: min(int(wait.Seconds()), wire.MaxWaitSeconds)}
	return c.readRecords(ctx, wire.ArchiveService, wire.EventsOperation, query)
}

// RemoveFeed removes an archive's feed with its position.
func (c Compliance) RemoveFeed(ctx context.Context, feed string) error {
	return c.call(ctx, wire.ArchiveService, wire.RemoveOperation, wire.EventsQuery{Feed: feed}, nil)
}

// OpenFile is [Space.OpenFile] for a file of a record. Reading fails with the code "not_found" if
// the file was deleted without a legal hold.
func (c Compliance) OpenFile(ctx context.Context, r Record, file File) *io.SectionReader {
	return io.NewSectionReader(&fileReader{file: file, fetch: func(index int64) (data []byte, err error) {
		err = c.call(ctx, r.service, wire.ChunkOperation, wire.ChunkRef{Space: r.Space, File: file.ID, Index: index}, &data)
		return data, err
	}}, 0, file.Size)
}

// Alert reports that a DLP provider has flagged or deleted a revision of a message.
type Alert struct {
	ID       string    `json:"id"`
	Time     time.Time `json:"time"`
	Space    string    `json:"space"`
	Sequence int64     `json:"sequence"`
	Revision int64     `json:"revision"`
	Sender   string    `json:"sender"`
	Provider string    `json:"provider"`
	Action   string    `json:"action"` // "flag" or "delete"
	Rule     string    `json:"rule,omitempty"`
}

// Alerts returns the alerts after the one with an ID, oldest first; all if the ID is empty.
func (c Compliance) Alerts(ctx context.Context, after string) (alerts []Alert, err error) {
	for ; ; after = alerts[len(alerts)-1].ID {
		var page wire.Alerts
		if err := c.client.api.call(ctx, http.MethodGet, "/alerts?limit=200&after="+url.QueryEscape(after), nil, &page); err != nil {
			return nil, err
		}
		for _, alert := range page.Alerts {
			alerts = append(alerts, Alert(alert))
		}
		if !page.More || len(page.Alerts) == 0 {
			return alerts, nil
		}
	}
}

// Feed is the state of an archive or a DLP provider.
type Feed struct {
	Name    string    // archive/NAME or dlp/NAME
	Seen    time.Time // when its service last renewed it
	Pending int64     // changes that it has not acknowledged
}

// Feeds returns the organization's feeds, by name.
func (c Compliance) Feeds(ctx context.Context) (feeds []Feed, err error) {
	var list wire.Feeds
	err = c.client.api.call(ctx, http.MethodGet, "/feeds", nil, &list)
	for _, f := range list.Feeds {
		feeds = append(feeds, Feed(f))
	}
	return feeds, err
}
