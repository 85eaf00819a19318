package recording

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/client/connectorauth"
	"github.com/sotto-edge/sotto/internal/auth/connectorcert"
	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/perc/mls"
	"github.com/sotto-edge/sotto/signaling"
)

// maxBacklog bounds the epochs that are kept for a file key, which a host sends at once or never.
const maxBacklog = 64

// member follows the MLS group of one meeting. It never commits.
type member struct {
	assignment signaling.ConnectorAssignment
	account    *connectorauth.Account
	inbox      *connectorcert.Inbox
	key        escrowKey // of the KMS

	applicant *mls.Applicant // between a KeyPackage and its Welcome
	epoch     *mls.Epoch     // nil outside the group
	lastEpoch int64          // as signaling counts

	mediaKey escrowKey       // derived from the file key; zero until that arrives
	backlog  []escrowedEpoch // the first epochs before then
	captions transcriber
}

// createKeyPackage makes a leaf without a certificate if the KMS cannot issue one. Clients then ask
// their users, and send it no file key.
func (m *member) createKeyPackage(ctx context.Context, dial connectorauth.Dialer, previousProof string) (r response, _ error) {
	m.leaveGroup()
	certificate, err := m.account.CertifyOver(ctx, dial)
	if errors.Is(err, connectorauth.ErrNotApproved) {
		return r, err
	}
	a, seed := m.assignment, m.account.Seed().Key()
	m.applicant, err = mls.NewApplicant(mls.Config{Suite: mls.X25519, SignatureKey: seed[:], Credential: func(leafKey []byte) ([]byte, error) {
		previous, err := connectorcert.CheckProof(previousProof, connectorcert.Leaf{Type: connectorKind, Room: a.Room, Participant: a.Participant, Key: leafKey})
		switch {
		case err == nil && time.Now().Before(previous.Certificate.Until):
			r.Proof = previousProof
		case certificate != nil:
			r.Proof = certificate.Prove(m.inbox, leafKey)
		}
		return e2eeformat.Credential{Participant: a.Participant, Name: "Recorder", Connector: connectorKind, AdmittedBy: a.Sponsor, Certificate: r.Proof}.Encode()
	}})
	if err != nil {
		return r, err
	}
	r.KeyPackage = base64.RawURLEncoding.EncodeToString(m.applicant.KeyPackage())
	return r, nil
}

// enterEpoch processes a Welcome or commit, and returns the records of its epoch.
func (m *member) enterEpoch(number int64, text string) (response, error) {
	byWelcome := m.applicant != nil
	message, err := base64.RawURLEncoding.DecodeString(text)
	var next *mls.Epoch
	switch {
	case err != nil:
	case byWelcome:
		next, err = m.applicant.Join(message)
	case m.epoch != nil:
		next, _, err = m.epoch.Process(message)
	default:
		err = errors.New("no KeyPackage was requested")
	}
	if err != nil {
		return response{}, fmt.Errorf("enter epoch %d: %w", number, err)
	}
	m.leaveGroup()
	m.epoch = next
	if err := errors.Join(m.checkGroup(number), m.inbox.NoteEpoch(next.Members(), byWelcome)); err != nil {
		return response{}, err
	}
	m.lastEpoch = number
	return m.escrowEpoch()
}

func (m *member) checkGroup(number int64) error {
	group, err := e2eeformat.ParseGroupID(m.epoch.GroupID())
	switch {
	case err != nil:
		return err
	case group.Pin == e2eeformat.PinZeroTrust:
		return errors.New("the meeting is Zero-Trust")
	case group.Room != m.assignment.Room || number != int64(group.EpochOffset)+int64(m.epoch.Number()) || number <= m.lastEpoch:
		return errors.New("the group is of another room or epoch")
	}
	return nil
}

func (m *member) escrowEpoch() (r response, err error) {
	e := escrowedEpoch{Room: m.assignment.Room, Epoch: uint64(m.lastEpoch), Senders: map[uint32]string{}}
	names, members := map[string]string{}, map[string]e2eeformat.Credential{}
	for _, leaf := range m.epoch.Members() {
		credential, err := e2eeformat.ParseCredential(leaf.Credential)
		if err != nil {
			return r, err
		}
		e.Senders[leaf.Leaf], names[credential.Participant] = credential.Participant, credential.Name
		members[credential.Participant] = credential
	}
	chatKey, err := m.epoch.Export(e2eeformat.LabelChat, nil, e2eeformat.KeySize)
	if err != nil {
		return r, err
	}
	m.captions.addEpoch(captionEpoch{uint32(m.lastEpoch), chatKey, members})
	r.Transcribes = true
	if e.BaseKey, err = m.epoch.Export(e2eeformat.LabelSFrame, nil, e2eeformat.KeySize); err != nil {
		return r, err
	}
	if r.Escrow, err = m.key.seal(e); err != nil {
		return r, err
	}
	e.Names = names
	switch {
	case m.mediaKey.aead != nil:
		r.MediaKeys, err = m.sealMediaKeys(e)
	case len(m.backlog) < maxBacklog:
		m.backlog = append(m.backlog, e)
	default:
		clear(e.BaseKey)
	}
	return r, err
}

// sealMediaKeys encrypts epochs under the file key, and zeroizes them.
func (m *member) sealMediaKeys(epochs ...escrowedEpoch) (records []escrowRecord, _ error) {
	for _, e := range epochs {
		sealed, err := m.mediaKey.seal(e)
		if clear(e.BaseKey); err != nil {
			return nil, err
		}
		records = append(records, *sealed)
	}
	return records, nil
}

// acceptFileKey opens the key that the admitting host has signed. It returns the epochs so far under
// that key, and the key under the connector's own and in the escrow.
func (m *member) acceptFileKey(v vault, k sealedFileKey) (r response, err error) {
	fileKey, err := m.inbox.Open(fileKeyPurpose+k.Recording, k.Sealed)
	if err != nil {
		return r, fmt.Errorf("%w: %w", errBadKey, err)
	}
	defer clear(fileKey)
	mediaKey, err := deriveMediaKey(fileKey)
	if err != nil {
		return r, err
	}
	if m.captions.fileKey, err = newAEAD(fileKey); err != nil {
		return r, err
	}
	m.mediaKey, r.FileKey = mediaKey, v.seal(m.assignment.Room, k.Recording, fileKey)
	r.FileKeyEscrow = m.key.sealFileKey(fileKey)
	r.MediaKeys, err = m.sealMediaKeys(m.backlog...)
	m.backlog = nil
	return r, err
}

// erase zeroizes all secrets of the meeting.
func (m *member) erase() {
	m.captions.erase()
	m.leaveGroup()
	for _, e := range m.backlog {
		clear(e.BaseKey)
	}
}

// leaveGroup zeroizes the secrets of the group.
func (m *member) leaveGroup() {
	if m.applicant != nil {
		m.applicant.Erase()
	}
	if m.epoch != nil {
		m.epoch.Erase()
	}
	m.applicant, m.epoch = nil, nil
}
