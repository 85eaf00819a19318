// Package recording implements the recording connector (docs/reference/e2ee-protocol.md#recorder).
//
// [Server] runs in the connector's process. On a node, a [Hub] reaches the connectors, a [Client]
// records through them and a [Renderer] has them make videos. [Export] decrypts a recording with the
// escrow. The package guarantees that:
//   - the node gets media keys only encrypted, under a KMS key that it cannot fetch and under the
//     host's file key, and a file key only encrypted under the connector's key;
//   - the connector gets captions but no chat, and media only after the recording has ended;
//   - the connector writes only ciphertext to its disk;
//   - an export fetches the key from the KMS, which audits that.
package recording

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"sync"
	"sync/atomic"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/internal/format/transcript"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	sessionPath     = "/v1/session"
	keyPath         = "/v1/key" // the connector's public key
	maxMessageBytes = 2 << 20   // a Welcome has at most 1.75 MiB
	chunkBytes      = 64 << 10  // of a file in one message
)

// request is a call of the node. The first of a connection has Open, Offer, Accept or Render. After
// Open, one without Message, FileKey or Caption asks for a KeyPackage.
type request struct {
	Open    *signaling.ConnectorAssignment `json:"open,omitempty"`
	Epoch   int64                          `json:"epoch,omitempty"`
	Message string                         `json:"message,omitempty"` // a Welcome or commit
	Proof   string                         `json:"proof,omitempty"`   // of an earlier KeyPackage, to be used again
	FileKey *sealedFileKey                 `json:"fileKey,omitempty"` // by the host, in the meeting
	Caption *wire.CaptionLine              `json:"caption,omitempty"` // only after response.Transcribes

	Offer  *sealedFileKey `json:"offer,omitempty"`  // asks for a certificate to seal one to
	Accept *sealedFileKey `json:"accept,omitempty"` // sealed to that certificate
	Render *sealedFileKey `json:"render,omitempty"` // sealed by the connector
	File   *spooledFile   `json:"file,omitempty"`   // after Render; a request without it ends the files

	// Relays says that the node answers response.DialKMS. A connector of release 1.3.0 requires it.
	Relays bool `json:"relays,omitempty"`
	// KMSError answers response.DialKMS, and is empty if the connection is open.
	KMSError string `json:"kmsError,omitempty"`
}

// sealedFileKey is the file key of a recording on its way to or from a connector.
type sealedFileKey struct {
	Recording   string `json:"recording"`
	Room        string `json:"room,omitempty"`
	Participant string `json:"participant,omitempty"` // of an offer
	Sealed      []byte `json:"sealed,omitempty"`
}

// spooledFile announces Size bytes in binary messages.
type spooledFile struct {
	Part int    `json:"part"`
	Name string `json:"name"`
	Size int64  `json:"size"`
}

type response struct {
	Error string      `json:"error,omitempty"`
	Code  failureCode `json:"code,omitempty"`
	// DialKMS interrupts a call to ask for a new connection to the KMS, which replaces the previous one.
	DialKMS bool `json:"dialKms,omitempty"`

	KeyPackage    string         `json:"keyPackage,omitempty"`
	Escrow        *escrowRecord  `json:"escrow,omitempty"`
	MediaKeys     []escrowRecord `json:"mediaKeys,omitempty"` // epochs under the file key
	FileKeyEscrow *escrowRecord  `json:"fileKeyEscrow,omitempty"`
	FileKey       []byte         `json:"fileKey,omitempty"` // under the connector's key
	Proof         string         `json:"proof,omitempty"`   // of a KeyPackage or an offer
	Video         *videoReport   `json:"video,omitempty"`   // follows the video's binary messages

	Transcribes bool             `json:"transcribes,omitempty"` // with an epoch: the connector accepts request.Caption
	Line        *transcript.Line `json:"line,omitempty"`        // the ciphertexts of a caption
}

// videoReport says what a video lacks.
type videoReport struct {
	Missing  []string `json:"missing,omitempty"` // names of participants
	NoLabels bool     `json:"noLabels,omitempty"`
}

// failureCode names an error on which the node acts.
type failureCode string

var (
	errNotApproved = errors.New("the KMS has not approved the connector")
	errBadKey      = errors.New("a wrapped key fails authentication")
	errBusy        = errors.New("the connector is busy")

	failureCodes = map[failureCode]error{"unapproved": errNotApproved, "key": errBadKey, "busy": errBusy}
)

func describeFailure(err error) response {
	r := response{Error: err.Error()}
	for code, cause := range failureCodes {
		if errors.Is(err, cause) {
			r.Code = code
		}
	}
	return r
}

// connectorError is an error that the connector has reported, as opposed to a lost connection.
type connectorError struct {
	text string
	code failureCode
}

func (e *connectorError) Error() string { return e.text }
func (e *connectorError) Unwrap() error { return failureCodes[e.code] }

func (r response) err() error {
	if r.Error == "" {
		return nil
	}
	return &connectorError{r.Error, r.Code}
}

// conn is the WebSocket of one recording, offer or video. Text messages are requests and responses.
// Binary messages belong to the current tunnel: they are files, or frames of the connector's secure
// channel to the KMS, which the node relays so that the connector needs no network access.
type conn struct {
	socket   *websocket.Conn
	messages chan []byte
	tunnel   atomic.Pointer[tunnel] // nil: binary messages are discarded
	cancel   context.CancelFunc
	done     chan struct{} // closed when the connection has ended
}

func newConn(ctx context.Context, socket *websocket.Conn) *conn {
	socket.SetReadLimit(maxMessageBytes)
	c := &conn{socket: socket, messages: make(chan []byte), done: make(chan struct{})}
	ctx, c.cancel = context.WithCancel(ctx)
	go c.readMessages(ctx)
	return c
}

func (c *conn) readMessages(ctx context.Context) {
	defer close(c.done)
	for {
		kind, data, err := c.socket.Read(ctx)
		if err != nil {
			return
		}
		to, discard := c.messages, (chan struct{})(nil)
		if kind == websocket.MessageBinary {
			t := c.tunnel.Load()
			if t == nil {
				continue
			}
			to, discard = t.frames, t.closed
		}
		select {
		case to <- data:
		case <-discard:
		case <-ctx.Done():
			return
		}
	}
}

func (c *conn) send(ctx context.Context, message any) error {
	text, err := json.Marshal(message)
	if err != nil {
		return err
	}
	return c.socket.Write(ctx, websocket.MessageText, text)
}

func (c *conn) receive(ctx context.Context, message any) error {
	return c.receiveAfter(ctx, nil, nil, message)
}

// receiveAfter is receive, but first passes the binary messages that precede the text to consume.
func (c *conn) receiveAfter(ctx context.Context, frames <-chan []byte, consume func([]byte) error, message any) error {
	for {
		select {
		case frame := <-frames:
			if err := consume(frame); err != nil {
				return err
			}
		case text := <-c.messages:
			return json.Unmarshal(text, message)
		case <-c.done:
			return net.ErrClosed
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (c *conn) close() {
	c.cancel()
	_ = c.socket.CloseNow() // the peer may have closed it
	<-c.done
}

// openTunnel closes the current tunnel and returns a new one.
func (c *conn) openTunnel() *tunnel {
	t := &tunnel{conn: c, frames: make(chan []byte), closed: make(chan struct{})}
	if previous := c.tunnel.Swap(t); previous != nil {
		_ = previous.Close() // cannot fail
	}
	return t
}

// chunkWriter sends a file as binary messages.
type chunkWriter struct {
	ctx  context.Context
	conn *conn
}

func (w chunkWriter) Write(p []byte) (n int, _ error) {
	for n < len(p) {
		chunk := p[n:min(len(p), n+chunkBytes)]
		if err := w.conn.socket.Write(w.ctx, websocket.MessageBinary, chunk); err != nil {
			return n, err
		}
		n += len(chunk)
	}
	return n, nil
}

// tunnel carries the frames of one connection to the KMS, or files. Closing it leaves the WebSocket open.
type tunnel struct {
	conn   *conn
	frames chan []byte
	closed chan struct{}
	once   sync.Once
}

var errTunnelClosed = errors.New("the connection to the KMS is closed")

// Receive implements link.Conn.
func (t *tunnel) Receive(ctx context.Context) ([]byte, error) {
	select {
	case frame := <-t.frames:
		return frame, nil
	case <-t.closed:
	case <-t.conn.done:
	case <-ctx.Done():
	}
	return nil, errTunnelClosed
}

// Send implements link.Conn. It ignores the end of ctx, which would close the whole WebSocket.
func (t *tunnel) Send(ctx context.Context, frame []byte) error {
	select {
	case <-t.closed:
		return errTunnelClosed
	default:
		return t.conn.socket.Write(context.WithoutCancel(ctx), websocket.MessageBinary, frame)
	}
}

// Close implements link.Conn.
func (t *tunnel) Close() error {
	t.once.Do(func() { close(t.closed) })
	return nil
}
