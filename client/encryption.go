package client

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/client/internal/e2ee"
	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// E2EELevel is the weakest end-to-end encryption that a client accepts.
type E2EELevel string

// The levels. The zero value is E2EEPreferred, unless Config.Plaintext or Config.PERC is set.
const (
	// E2EEPreferred encrypts end to end, and stays in a meeting that falls back to plaintext.
	E2EEPreferred E2EELevel = "preferred"
	// E2EERequired never sends or accepts plaintext. The meeting's policy must be required.
	E2EERequired E2EELevel = "required"
	// E2EEZeroTrust is E2EERequired in a meeting that admits no connectors.
	E2EEZeroTrust E2EELevel = "zero-trust"
)

var pins = map[E2EELevel]e2eeformat.Pin{
	E2EEPreferred: e2eeformat.PinNone, E2EERequired: e2eeformat.PinRequired, E2EEZeroTrust: e2eeformat.PinZeroTrust,
}

// Errors of end-to-end encryption, to match with errors.Is.
var (
	// ErrWeakEncryption means that the meeting's policy is weaker than Config.E2EE or the link demands.
	ErrWeakEncryption = errors.New("client: the meeting's encryption policy is weaker than required")
	// ErrNoKey means that the client did not get the meeting's keys within 15 seconds, or is paused.
	ErrNoKey = e2ee.ErrNoKey
	// ErrNoConsent means that a frame or a message was not sent, because EncryptionStatus.AwaitsConsent is true.
	ErrNoConsent = e2ee.ErrNoConsent
)

// EncryptionMode says how media and chat are protected at the moment.
type EncryptionMode string

// The modes.
const (
	EncryptionStarting EncryptionMode = "starting"  // waiting for keys; no media is sent
	EncryptionActive   EncryptionMode = "encrypted" // end to end
	EncryptionFallback EncryptionMode = "fallback"  // hop by hop only
)

// EncryptionStatus is the state of end-to-end encryption. Each change is also an Event.
type EncryptionStatus struct {
	Mode   EncryptionMode
	Policy wire.EncryptionPolicy
	// Level is Config.E2EE, raised by the link and by the meeting's policy. Use it as Config.E2EE to
	// rejoin, so that the server cannot lower it.
	Level E2EELevel
	// Causes are the reasons for a fallback.
	Causes []wire.FallbackCause
	// Epoch is the newest epoch that the client has entered, or 0.
	Epoch int64
	// SecurityCode is equal for all members in an epoch, and empty outside the group.
	SecurityCode string
	// Members are the members of that epoch, and empty outside the group.
	Members []GroupMember
	// KeyHolders can decrypt what the client sends. Unlike Members, they include the members of an
	// earlier epoch that is still in use, also outside the group, and those that the client is adding.
	KeyHolders []KeyHolder
	// Paused means that nothing is sent, because a key holder is PresenceUnlisted or has an invalid
	// certificate.
	Paused bool
	// AwaitsConsent means that the meeting has fallen back, and nothing is sent until AllowPlaintext.
	AwaitsConsent bool
	// Restarts counts how often the client had to enter the group anew.
	Restarts int
	// AlarmCounts is the number of Alarm events so far, by reason.
	AlarmCounts map[AlarmReason]int
}

// GroupMember is a holder of the meeting's keys, as the MLS group names it.
type GroupMember struct {
	Participant string
	// Name is the participant's name at the time of joining.
	Name string
	// Connector is the kind of service, "recorder" or "telephone", if the member is one. AdmittedBy
	// is then the participant ID of the host whose client added it.
	Connector, AdmittedBy string
	// Certification is set for a connector other than the client itself and a viewer link.
	Certification Certification
}

// AlarmReason is the kind of evidence in an Alarm.
type AlarmReason string

// The reasons for an alarm. Those about media arise only from frames that Stream.ReadFrame reads.
const (
	AlarmTampered      AlarmReason = "tampered"      // media frames fail authentication
	AlarmReplayed      AlarmReason = "replayed"      // media frames or messages arrive a second time
	AlarmSwapped       AlarmReason = "swapped"       // a stream carries other media than the server says
	AlarmUndecryptable AlarmReason = "undecryptable" // no frame of a stream was decryptable for 30 seconds
	AlarmMessage       AlarmReason = "message"       // a chat message, caption or data message is forged or altered
	AlarmHidden        AlarmReason = "hidden"        // the group has, or was to get, a member outside the roster
	AlarmImpostor      AlarmReason = "impostor"      // a known participant appears with another signature key
	AlarmConnector     AlarmReason = "connector"     // a connector was to get, or got, the keys without its host's consent
	AlarmCertificate   AlarmReason = "certificate"   // a connector's certificate is forged, misused or expired
	AlarmRollback      AlarmReason = "rollback"      // the server orders an earlier epoch
	AlarmDowngrade     AlarmReason = "downgrade"     // the server offers less than the meeting requires
	AlarmHandshake     AlarmReason = "handshake"     // a commit or Welcome is invalid
	AlarmKey           AlarmReason = "key"           // a wrapped key is missing or not authentic
	AlarmRefused       AlarmReason = "refused"       // the members refuse the client's KeyPackage
)

// Alarm is an Event with evidence that the server or a member violates the end-to-end encryption
// protocol. An equal alarm repeats at most every 10 seconds.
type Alarm struct {
	Reason AlarmReason
	// Participant is the ID of the participant concerned, if there is one.
	Participant string
	Detail      string
}

// Kind implements Event.
func (*EncryptionStatus) Kind() string { return "client.encryption" }

// Kind implements Event.
func (*Alarm) Kind() string { return "client.alarm" }

// queuedRequests limits the protocol's requests that wait to be sent.
const queuedRequests = 1024

// Encryption is a client's end-to-end encryption. It is safe for concurrent use, and stays valid
// across a rejoin.
type Encryption struct{ c *Client }

// EncryptionOf returns a client's end-to-end encryption, or nil if it has joined without: with
// Config.Plaintext and no Config.E2EE, or with Config.PERC.
func EncryptionOf(c *Client) *Encryption { return c.encryptionAPI }

// Status returns the current status.
func (e *Encryption) Status() EncryptionStatus {
	return e.c.session().encryption.readStatus()
}

// Wait blocks until the mode has left EncryptionStarting for the first time in the current session.
func (e *Encryption) Wait(ctx context.Context) error {
	s, err := e.c.liveSession(ctx)
	if err != nil {
		return err
	}
	return s.encryption.explain(s.encryption.group.WaitStarted(ctx))
}

// AllowPlaintext agrees to the current fallback. The agreement ends when encryption returns or the
// client rejoins. Outside a fallback it has no effect.
func (e *Encryption) AllowPlaintext() { e.c.session().encryption.group.Plaintext.Agree() }

// ExportKey returns a 32-byte key for the application's own use, such as data channels. All members
// get the same key for a label in an epoch. It fails with ErrNoKey while the status is Paused.
func (e *Encryption) ExportKey(ctx context.Context, label string) (key []byte, epoch int64, err error) {
	s, err := e.c.liveSession(ctx)
	if err != nil {
		return nil, 0, err
	}
	key, epoch, err = s.encryption.group.ExportKey(ctx, label)
	return key, epoch, s.encryption.explain(err)
}

// SetPolicy sets the room's encryption policy. Neither required nor zeroTrust can be taken back. It
// requires the host role.
func (e *Encryption) SetPolicy(ctx context.Context, policy wire.EncryptionPolicy, zeroTrust bool) error {
	_, err := request[*wire.SetEncryptionOK](ctx, e.c, &wire.SetEncryption{Policy: policy, ZeroTrust: zeroTrust})
	return err
}

// requiredPin returns the stricter of Config.E2EE and the level in the fragment of Config.URL.
func requiredPin(level E2EELevel, fragment string) (e2eeformat.Pin, error) {
	pin, known := pins[level]
	if !known && level != "" {
		return pin, fmt.Errorf("client: unknown E2EE level %q", level)
	}
	link, _ := url.ParseQuery(fragment) // it returns the valid parameters despite an error
	return max(pin, pins[E2EELevel(link.Get("e2ee"))]), nil
}

// sessionEncryption is the end-to-end encryption of one session.
type sessionEncryption struct {
	session *session
	pin     e2eeformat.Pin // at the time of joining
	group   *e2ee.Session

	outbox        worker[wire.Request]
	trustRequests worker[bool] // true: with the chain

	announcer keyHolderAnnouncer // guarded by the group's lock
}

// newSessionEncryption returns nil if end-to-end encryption is off.
func newSessionEncryption(s *session, pin e2eeformat.Pin) (*sessionEncryption, error) {
	if s.cfg.E2EE == "" {
		return nil, nil
	}
	e := &sessionEncryption{session: s, pin: pin, outbox: worker[wire.Request]{limit: queuedRequests}}
	e.group = e2ee.NewSession(sessionOwner{e}, pin)
	prove, err := newProver(s.cfg.Account)
	if err != nil {
		return nil, err
	}
	e.group.SetProver(prove)
	e.group.Certificates.SetConnector(s.connector)
	if !s.cfg.Plaintext {
		e.group.Plaintext.Require()
	}
	return e, nil
}

func (e *sessionEncryption) start(ctx context.Context, joined *wire.JoinOK) {
	e.serveTrustRequests(ctx)
	e.outbox.handle = func(r wire.Request) { e.sendRequest(ctx, r) }
	e.group.Start(joined)
	e.session.work.Go(func() {
		defer e.outbox.close()
		defer e.trustRequests.close()
		defer e.group.Close()
		ticker := time.NewTicker(e2ee.TickInterval)
		defer ticker.Stop()
		for {
			select {
			case <-ticker.C:
				ticker.Reset(e.group.Tick())
			case <-e.session.media.dataOver: // closed after the last event was handled
				return
			}
		}
	})
}

func (e *sessionEncryption) readStatus() EncryptionStatus { return e.convertStatus(e.group.Status()) }

func (e *sessionEncryption) sendRequest(ctx context.Context, r wire.Request) {
	_, err := e.session.link.request(ctx, r)
	if err == nil || ctx.Err() != nil {
		return
	}
	if _, isKey := r.(*wire.E2EEKey); isKey {
		e.session.link.abort(err, true)
	}
	e.session.log.Debug("client: encryption request refused", slog.Any("error", err)) // as is a commit that lost a race
}

// request sends any request of the application, encrypting and decrypting text.
func (e *sessionEncryption) request(ctx context.Context, r wire.Request) (_ wire.Reply, err error) {
	switch r.(type) {
	case *wire.Chat, *wire.ChatEdit, *wire.Caption:
		r, err = e.group.Seal(ctx, r)
	case *wire.Subscribe: // so that the first key frame is one that the client can decrypt
		err = e.group.WaitStarted(ctx)
	}
	if err != nil {
		return nil, e.explain(err)
	}
	for retried := false; ; retried = true {
		reply, err := e.session.link.request(ctx, r)
		history, isHistory := reply.(*wire.HistoryOK)
		if !isHistory {
			return reply, err
		}
		var stale bool
		if history.Lines, stale, err = e.group.OpenHistory(ctx, history.Lines); err != nil || !stale || retried {
			return history, err
		}
	}
}

// explain replaces the error of a wait that the end of the client interrupted.
func (e *sessionEncryption) explain(err error) error {
	if !errors.Is(err, ErrNoKey) {
		return err
	}
	if end := e.session.link.ended(); end != nil {
		return end
	}
	return err
}

// sessionOwner implements e2ee.Owner.
type sessionOwner struct{ *sessionEncryption }

func (o sessionOwner) Send(r wire.Request) {
	if !o.outbox.put(r) {
		o.session.link.abort(errors.New("client: the server does not answer encryption requests"), true)
	}
}

func (o sessionOwner) Deliver(e wire.Event) {
	o.noteSlowReceiver(e)
	o.session.events.put(e)
}

func (o sessionOwner) ReportStatus(s e2ee.Status) {
	o.session.media.port.setStarted(s.Mode != e2ee.Starting)
	if o.session.port != nil { // a gateway shows no lists, which would cost time for each member of each session
		s.Members, s.KeyHolders = nil, nil
	}
	status := o.convertStatus(s)
	o.session.events.put(&status)
	if added := o.announcer.listAdded(status.KeyHolders, o.session.room.self.Participant); len(added) > 0 {
		o.session.events.put(&KeyHoldersAdded{Holders: added})
	}
}

func (o sessionOwner) ReportAlarm(a e2ee.Alarm) {
	o.session.log.Warn("client: encryption alarm", slog.String("reason", string(a.Kind)), slog.String("detail", a.Detail))
	if o.session.alarms.countAlarm(AlarmReason(a.Kind), time.Now()) {
		o.Send(&wire.E2EEAlarm{Alarm: string(a.Kind)})
	}
	o.session.events.put(&Alarm{Reason: AlarmReason(a.Kind), Participant: a.Participant, Detail: a.Detail})
}

func (o sessionOwner) ViewRoster(view func([]wire.Participant, bool)) {
	r := o.session.room
	r.mu.Lock()
	defer r.mu.Unlock()
	view(r.people, len(r.beside.Rooms) > 0)
}

func (e *sessionEncryption) convertStatus(s e2ee.Status) EncryptionStatus {
	status := EncryptionStatus{
		Mode: EncryptionMode(s.Mode), Policy: s.Policy, Causes: slices.Clone(s.Causes), Epoch: s.Epoch,
		SecurityCode: s.Code, Paused: s.Paused, AwaitsConsent: s.AwaitsConsent, Restarts: s.Restarts, AlarmCounts: e.session.alarms.copyCounts(),
	}
	for level, pin := range pins {
		if pin == s.Pin {
			status.Level = level
		}
	}
	status.Members, status.KeyHolders = slices.Grow(status.Members, len(s.Members)), slices.Grow(status.KeyHolders, len(s.KeyHolders))
	for _, m := range s.Members {
		status.Members = append(status.Members, convertMember(m, s.Certifications[m.Participant]))
	}
	for _, h := range s.KeyHolders {
		status.KeyHolders = append(status.KeyHolders, KeyHolder{convertMember(h.Credential, s.Certifications[h.Participant]), Presence(h.Presence)})
	}
	return status
}

func convertMember(c e2eeformat.Credential, checked e2ee.Certification) GroupMember {
	certification := Certification{CertificationState(checked.State), checked.Organization, checked.Basis}
	return GroupMember{Participant: c.Participant, Name: c.Name, Connector: c.Connector, AdmittedBy: c.AdmittedBy, Certification: certification}
}
