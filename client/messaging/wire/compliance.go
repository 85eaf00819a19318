package wire

import (
	"time"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

// Names of the compliance services and their operations (docs/administer/compliance.md).
const (
	DiscoveryService = "ediscovery"
	ArchiveService   = "archive"
	DLPService       = "dlp"

	ScanOperation   = "search" // of DiscoveryService
	EventsOperation = "events" // of ArchiveService
	RemoveOperation = "remove" // of ArchiveService
	ChunkOperation  = "chunk"  // of both
)

// Limits of the compliance services.
const (
	MaxRecords     = 1000 // of a page
	MaxFilterItems = 50   // of each list of a DiscoveryQuery
	MaxWaitSeconds = 20
)

// Actions of a DLP verdict.
const (
	ActionAllow  = "allow"
	ActionFlag   = "flag"
	ActionDelete = "delete"
)

var labelSyntax = lazyregexp.New(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)

// LabelSyntax describes what IsLabel accepts.
const LabelSyntax = `1 to 64 letters, digits, ".", "-" or "_"`

// IsLabel reports whether s can name a matter, a feed, a DLP provider or a rule.
func IsLabel(s string) bool { return labelSyntax().MatchString(s) }

// OfficerRequest is the input of an operation for compliance officers.
type OfficerRequest[T any] struct {
	Token   string `json:"token"` // the caller's cloud token
	Request T      `json:"request"`
}

// DiscoveryQuery selects records. They must meet all conditions, and one item of each list.
type DiscoveryQuery struct {
	Matter  string    `json:"matter,omitempty"` // reference for the audit log
	Text    string    `json:"text,omitempty"`
	Senders []string  `json:"senders,omitempty"`
	Members []string  `json:"members,omitempty"` // present or former members of the space
	Spaces  []string  `json:"spaces,omitempty"`
	From    time.Time `json:"from,omitzero"`  // inclusive
	Until   time.Time `json:"until,omitzero"` // exclusive
	Cursor  string    `json:"cursor,omitempty"`
	Limit   int       `json:"limit,omitempty"`
}

// EventsQuery reads from an archive's feed.
type EventsQuery struct {
	Feed   string `json:"feed"`
	Cursor string `json:"cursor,omitempty"` // of the last page that the archive has stored
	Wait   int    `json:"wait,omitempty"`   // seconds to wait for an event
}

// ChunkRef names a chunk of a file.
type ChunkRef struct {
	Space string `json:"space"`
	File  string `json:"file"`
	Index int64  `json:"index"`
}

// Record is one decrypted state of a message.
type Record struct {
	Space    string    `json:"space"`
	Sequence int64     `json:"sequence"`
	Version  int64     `json:"version"`
	Kind     string    `json:"kind"`
	Sender   string    `json:"sender"`
	Created  time.Time `json:"created"`
	Thread   int64     `json:"thread,omitempty"`
	Revision int64     `json:"revision,omitempty"`
	// Replaced is when a later state replaced this one. Only eDiscovery sets it.
	Replaced   time.Time           `json:"replaced,omitzero"`
	DeletedBy  string              `json:"deletedBy,omitempty"`
	Text       string              `json:"text,omitempty"`
	Meeting    string              `json:"meeting,omitempty"`
	Accounts   []string            `json:"accounts,omitempty"`
	Reactions  map[string][]string `json:"reactions,omitempty"`
	Files      []RecordFile        `json:"files,omitempty"`
	Unreadable bool                `json:"unreadable,omitempty"`
	Webhook    *WebhookSender      `json:"webhook,omitempty"`
	// Whiteboard is the ID of a message that has one. Only eDiscovery sets it.
	Whiteboard string `json:"whiteboard,omitempty"`
}

// RecordFile is an attachment of a Record.
type RecordFile struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	Type string `json:"type,omitempty"`
	Size int64  `json:"size"`
	Key  []byte `json:"key,omitempty"`
}

// SpaceRecord is the present state of a space.
type SpaceRecord struct {
	ID            string   `json:"id"`
	Kind          string   `json:"kind"`
	Title         string   `json:"title,omitempty"`
	Members       []string `json:"members"`
	FormerMembers []string `json:"formerMembers,omitempty"` // only eDiscovery sets it
}

// Records is a page of eDiscovery results or of archive events.
type Records struct {
	Records []Record      `json:"records"`
	Spaces  []SpaceRecord `json:"spaces"` // those of the records
	Cursor  string        `json:"cursor,omitempty"`
}

// Alert reports a DLP verdict other than ActionAllow.
type Alert struct {
	ID       string    `json:"id" doc:"Alerts are ordered by it."`
	Time     time.Time `json:"time"`
	Space    string    `json:"space"`
	Sequence int64     `json:"sequence"`
	Revision int64     `json:"revision"`
	Sender   string    `json:"sender"`
	Provider string    `json:"provider"`
	Action   string    `json:"action" enum:"flag,delete"`
	Rule     string    `json:"rule,omitempty"`
}

// Alerts is a page of alerts, oldest first.
type Alerts struct {
	Alerts []Alert `json:"alerts" nullable:"false"`
	More   bool    `json:"more"`
}

// Feed is the state of an archive or a DLP provider.
type Feed struct {
	Name    string    `json:"name" doc:"archive/NAME or dlp/NAME."`
	Seen    time.Time `json:"seen" doc:"When its service last renewed it."`
	Pending int64     `json:"pending" doc:"Changes that it has not acknowledged."`
}

// Feeds lists an organization's feeds.
type Feeds struct {
	Feeds []Feed `json:"feeds" nullable:"false"`
}
