package library

import (
	"context"
	"errors"
	"io"
	"time"
)

// Renderer has a recording connector make encrypted videos.
type Renderer interface {
	// Render writes a file in the format of package videofile. Writes fail with compose.ErrTooLarge
	// when the space runs out. ctx ends at shutdown, and when the recording is deleted.
	Render(ctx context.Context, job Job, video io.Writer) (notes []string, err error)
	// OfferKey returns what the owner's client needs to encrypt a file key to a connector.
	OfferKey(ctx context.Context, id, room string) (KeyOffer, error)
	// AcceptKey passes the encrypted file key to the connector of an offer. It returns the
	// connector's name and the form in which that connector wants the key back.
	AcceptKey(ctx context.Context, id, room, participant string, sealed []byte) (connector string, stored []byte, err error)
}

// KeyOffer identifies a certified connector to a client.
type KeyOffer struct {
	Participant string `json:"participant"`
	Proof       string `json:"proof"`
}

// Job is a recording that is to be rendered.
type Job struct {
	ID, Room      string   // of the entry
	Parts         []string // IDs, in order
	Duration      time.Duration
	ConnectorKeys map[string][]byte // the encrypted file key, by connector
	// ReadFiles visits the files of a part, on any node or in the bucket. Names have no directory.
	ReadFiles func(ctx context.Context, part string, visit func(name string, size int64, content io.Reader) error) error
}

// Errors of Renderer.Render. After the first two, the attempt is repeated.
var (
	ErrRendererUnavailable = errors.New("no recording connector is available")
	ErrNoConnectorKey      = errors.New("no recording connector has the file key")
	ErrBadKey              = errors.New("the keys do not decrypt the recording")
)

// Notes on a video. A colon and a participant's name may follow NoteMissingMedia.
const (
	NoteMissingMedia = "missing_media"
	NoteNoNames      = "no_names"
	noteMissingPart  = "missing_part"
)
