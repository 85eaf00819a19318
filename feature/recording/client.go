package recording

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/sotto-edge/sotto/client/connectorauth"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/recording/library"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/format/transcript"
	"github.com/sotto-edge/sotto/kms/link"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Node is what a Client needs of the appliance.
type Node interface {
	// DialKMS opens a connection for the frames of a secure channel.
	DialKMS(ctx context.Context) (link.Conn, error)
	// RecordCiphertext starts a recording of raw packets and returns its directory.
	RecordCiphertext(ctx context.Context, room, host string) (dir string, err error)
	// ResumeCiphertext returns the directory of a room's running recording, and asks for key frames.
	ResumeCiphertext(ctx context.Context, room string) (dir string, err error)
}

// Catalog is the library of the hosts' recordings. Its methods fail with admin.ErrNotFound unless
// the account has registered the recording for the room.
type Catalog interface {
	AttachRecording(ctx context.Context, id, room, account, part string) error
	AddConnectorKey(ctx context.Context, id, room, account, connector string, sealed []byte) error
	// Wake says that a recording has ended.
	Wake()
}

// Client implements signaling.Connector.
type Client struct {
	Hub     *Hub
	Node    Node
	Catalog func() Catalog // which is opened after the meetings
}

// A connector's participant ID ends with the start of its key, so that the node that takes a meeting
// over can tell whether its connector may use the same ID.
const (
	keyTagSeparator = "_k"
	keyTagChars     = 8
)

func (e *endpoint) newParticipant() string {
	return id.New("p_") + keyTagSeparator + e.key[:keyTagChars]
}

// mayUse reports whether a participant ID may be this connector's.
func (e *endpoint) mayUse(participant string) bool {
	return strings.HasSuffix(participant, keyTagSeparator+e.key[:keyTagChars])
}

var errNoConnector = errors.New("no connector responds")

// Open implements signaling.Connector.
func (c Client) Open(ctx context.Context, a signaling.ConnectorAssignment) (signaling.ConnectorSession, error) {
	return c.openSession(ctx, a, func(*endpoint) bool { return false })
}

// Reopen is Open for a recording that continues. It keeps the participant ID if it can.
func (c Client) Reopen(ctx context.Context, a signaling.ConnectorAssignment) (signaling.ConnectorSession, error) {
	return c.openSession(ctx, a, func(e *endpoint) bool { return e.mayUse(a.Participant) })
}

func (c Client) openSession(ctx context.Context, a signaling.ConnectorAssignment, keepsID func(*endpoint) bool) (signaling.ConnectorSession, error) {
	var failures []error
	for e := range c.Hub.listConnectors(ctx, keepsID) {
		s := &session{client: c, assignment: a, caller: caller{endpoint: e, dialKMS: c.Node.DialKMS}}
		if !keepsID(e) {
			s.assignment.Participant = e.newParticipant()
		}
		_, err := s.begin(ctx, request{Open: &s.assignment})
		if err == nil {
			return s, nil
		}
		failures = append(failures, err)
	}
	if len(failures) == 0 {
		return nil, fmt.Errorf("recorder: %w", errNoConnector)
	}
	for _, err := range failures {
		if !errors.Is(err, errNotApproved) {
			return nil, errors.Join(failures...)
		}
	}
	return nil, &wire.Error{Code: wire.Forbidden, Message: failures[0].Error()}
}

// requestCertificate returns nil if the KMS certifies the connector.
func (e *endpoint) requestCertificate(ctx context.Context, dialKMS connectorauth.Dialer) error {
	c := caller{endpoint: e, dialKMS: dialKMS}
	_, err := c.begin(ctx, request{Offer: &sealedFileKey{Participant: "doctor"}})
	if err == nil {
		c.conn.close()
	}
	return err
}

// caller makes the calls of one connection to a connector.
type caller struct {
	endpoint *endpoint
	dialKMS  connectorauth.Dialer
	conn     *conn
}

// begin connects and makes the first call. If it succeeds, the connection must be closed.
func (c *caller) begin(ctx context.Context, q request) (r response, err error) {
	if c.conn, err = c.endpoint.dial(ctx); err != nil {
		return r, fmt.Errorf("recorder: %w", err)
	}
	if r, err = c.call(ctx, q); err != nil {
		c.conn.close()
	}
	return r, err
}

// call relays the connector's connections to the KMS until it responds. It closes the connection
// unless there is a response.
func (c *caller) call(ctx context.Context, q request) (r response, err error) {
	stopRelay := func() {}
	defer func() { stopRelay() }()
	q.Relays = true
	for {
		if err = c.conn.send(ctx, q); err == nil {
			err = c.conn.receive(ctx, &r)
		}
		if err != nil || !r.DialKMS {
			break
		}
		stopRelay()
		q, r = request{}, response{}
		var dialErr error
		if stopRelay, dialErr = c.relayKMS(ctx); dialErr != nil {
			q.KMSError = dialErr.Error()
		}
	}
	if err != nil {
		c.conn.close()
	} else if err = r.err(); err == nil {
		return r, nil
	}
	return r, fmt.Errorf("recorder: %w", err)
}

func (c *caller) relayKMS(ctx context.Context) (stop func(), _ error) {
	kms, err := c.dialKMS(ctx)
	if err != nil {
		return func() {}, fmt.Errorf("connect to the KMS: %w", err)
	}
	ctx, cancel := context.WithCancel(ctx)
	t, relayed := c.conn.openTunnel(), make(chan error)
	go func() { relayed <- link.Pump(ctx, t, kms) }()
	return func() {
		cancel()
		<-relayed // if it failed, so did the call
	}, nil
}

// session implements signaling.ConnectorSession, and writes the key files of the recording.
type session struct {
	caller
	client     Client
	assignment signaling.ConnectorAssignment

	dir               string // empty until the recording starts
	resumed           bool
	transcribes       bool           // the connector accepts captions
	escrow, mediaKeys []escrowRecord // not written yet
	fileKeys          []escrowRecord

	recording, account string // in the catalog; empty until the file key has arrived
	attached           bool
}

// Participant returns the connector's participant ID.
func (s *session) Participant() string { return s.assignment.Participant }

func (s *session) KeyPackage(ctx context.Context) (string, error) {
	keyPackage, _, err := s.KeyPackageWithProof(ctx, "")
	return keyPackage, err
}

// KeyPackageWithProof lets the connector keep its credential.
func (s *session) KeyPackageWithProof(ctx context.Context, previous string) (keyPackage, proof string, _ error) {
	r, err := s.call(ctx, request{Proof: previous})
	return r.KeyPackage, r.Proof, err
}

func (s *session) EnterEpoch(ctx context.Context, epoch int64, message string) error {
	r, err := s.call(ctx, request{Epoch: epoch, Message: message})
	if err != nil {
		return err
	}
	if r.Escrow == nil {
		return errors.New("recorder: the connector returned no escrow")
	}
	s.transcribes = r.Transcribes
	s.escrow, s.mediaKeys = append(s.escrow, *r.Escrow), append(s.mediaKeys, r.MediaKeys...)
	return s.flushRecords()
}

// SetFileKey passes on the host's key, and stores it as the connector has sealed it for itself.
func (s *session) SetFileKey(ctx context.Context, recording, account string, sealed []byte) error {
	r, err := s.call(ctx, request{FileKey: &sealedFileKey{Recording: recording, Sealed: sealed}})
	if s.client.Hub.countRejection(err) {
		return &wire.Error{Code: wire.BadRequest, Message: "the recording connector could not decrypt the file key"}
	} else if err != nil {
		return err
	} else if r.FileKeyEscrow == nil {
		return errors.New("recorder: the connector returned no escrow for the file key")
	}
	s.mediaKeys = append(s.mediaKeys, r.MediaKeys...)
	if err := s.flushRecords(); err != nil {
		return err
	}
	err = s.client.Catalog().AddConnectorKey(ctx, recording, s.assignment.Room, account, s.endpoint.key, r.FileKey)
	if errors.Is(err, admin.ErrNotFound) {
		return &wire.Error{Code: wire.NotFound, Message: "the account has not registered this recording for the room"}
	} else if errors.Is(err, admin.ErrRefused) {
		return &wire.Error{Code: wire.Forbidden, Message: err.Error()}
	} else if err != nil {
		return err
	}
	s.fileKeys = append(s.fileKeys, *r.FileKeyEscrow)
	if err := s.flushRecords(); err != nil {
		return err
	}
	s.recording, s.account = recording, account
	if err = s.attach(ctx); errors.Is(err, admin.ErrNotFound) {
		s.recording = ""
		return &wire.Error{Code: wire.Forbidden, Message: "another recording has this ID", Hint: "use a new key for each recording"}
	}
	return err
}

// AppendCaption has the connector encrypt a caption for the transcript, and stores it.
func (s *session) AppendCaption(ctx context.Context, line transcript.Line, caption wire.CaptionLine) error {
	if !s.transcribes || s.dir == "" {
		return transcript.ErrNoConnector
	}
	r, err := s.call(ctx, request{Caption: &caption})
	if err != nil {
		return err
	} else if r.Line == nil {
		return errors.New("recorder: the connector returned no caption")
	}
	line.Sealed, line.Escrow, line.EscrowKey = r.Line.Sealed, r.Line.Escrow, r.Line.EscrowKey
	return transcript.Append(s.dir, line)
}

// attach links the catalog's entry to the directory once both are known.
func (s *session) attach(ctx context.Context) error {
	if s.attached || s.dir == "" || s.recording == "" {
		return nil
	}
	err := s.client.Catalog().AttachRecording(ctx, s.recording, s.assignment.Room, s.account, filepath.Base(s.dir))
	if s.attached = err == nil || s.resumed && errors.Is(err, admin.ErrNotFound); s.attached { // an earlier part has the entry
		return nil
	}
	return fmt.Errorf("recorder: add the recording to the library: %w", err)
}

func (s *session) StartRecording(ctx context.Context) (err error) {
	if s.dir, err = s.client.Node.RecordCiphertext(ctx, s.assignment.Room, s.assignment.Sponsor); err != nil {
		return err
	}
	return errors.Join(s.flushRecords(), s.attach(ctx))
}

// ResumeRecording implements signaling.ConnectorSession.
func (s *session) ResumeRecording(ctx context.Context) (err error) {
	if s.dir, err = s.client.Node.ResumeCiphertext(ctx, s.assignment.Room); err != nil {
		return err
	}
	s.resumed = true
	return errors.Join(s.flushRecords(), s.attach(ctx))
}

func (s *session) flushRecords() error {
	if s.dir == "" {
		return nil
	}
	return errors.Join(appendRecords(filepath.Join(s.dir, escrowFile), &s.escrow), appendRecords(filepath.Join(s.dir, mediaKeysFile), &s.mediaKeys),
		appendRecords(filepath.Join(s.dir, library.FileKeyEscrow), &s.fileKeys))
}

// appendRecords moves records to the end of a file, one per line.
func appendRecords(path string, records *[]escrowRecord) error {
	if len(*records) == 0 {
		return nil
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	before, err := f.Stat()
	if err != nil {
		return err
	}
	for _, r := range *records {
		if err := json.NewEncoder(f).Encode(r); err != nil {
			return errors.Join(err, f.Truncate(before.Size())) // half a line would spoil the next one
		}
	}
	*records = nil
	return f.Sync()
}

func (s *session) Done() <-chan struct{} { return s.conn.done }

func (s *session) Close() error {
	s.conn.close()
	if s.attached {
		s.client.Catalog().Wake()
	}
	return nil
}
