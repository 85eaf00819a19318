package e2ee

import (
	"errors"

	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Mode says how the client protects media and chat.
type Mode string

// The modes, as package client documents them.
const (
	Starting  Mode = "starting"
	Encrypted Mode = "encrypted"
	Fallback  Mode = "fallback"
)

// Status is a snapshot of a Session. Its slices are never changed.
type Status struct {
	Mode       Mode
	Policy     wire.EncryptionPolicy
	Pin        e2eeformat.Pin
	Causes     []wire.FallbackCause
	Epoch      int64
	Code       string
	Members    []e2eeformat.Credential
	KeyHolders []KeyHolder
	Paused     bool
	// AwaitsConsent means that nothing is sent until PlaintextConsent.Agree.
	AwaitsConsent bool
	// Restarts counts how often the client entered a group again, which breaks the chain of commits.
	Restarts int
	// Certifications are those of the other connectors, by participant.
	Certifications map[string]Certification
}

// AlarmKind names the evidence that the node or a member violates the protocol.
type AlarmKind string

// The kinds of alarms, as package client documents them.
const (
	AlarmTampered      AlarmKind = "tampered"
	AlarmReplayed      AlarmKind = "replayed"
	AlarmSwapped       AlarmKind = "swapped"
	AlarmUndecryptable AlarmKind = "undecryptable"
	AlarmMessage       AlarmKind = "message"
	AlarmHidden        AlarmKind = "hidden"
	AlarmImpostor      AlarmKind = "impostor"
	AlarmConnector     AlarmKind = "connector"
	AlarmCertificate   AlarmKind = "certificate"
	AlarmRollback      AlarmKind = "rollback"
	AlarmDowngrade     AlarmKind = "downgrade"
	AlarmHandshake     AlarmKind = "handshake"
	AlarmKey           AlarmKind = "key"
	AlarmRefused       AlarmKind = "refused"
)

// An Alarm is also the error of the operation that caused it.
type Alarm struct {
	Kind        AlarmKind
	Participant string
	Detail      string
}

func (a *Alarm) Error() string { return "e2ee: " + a.Detail }

// alarmOf treats an error without a kind as an invalid handshake message.
func alarmOf(err error) *Alarm {
	if alarm, ok := errors.AsType[*Alarm](err); ok {
		return alarm
	}
	return &Alarm{Kind: AlarmHandshake, Detail: err.Error()}
}

// PinOf returns the pin that a state calls for.
func PinOf(state wire.EncryptionState) e2eeformat.Pin {
	switch {
	case state.Policy != wire.EncryptionRequired:
		return e2eeformat.PinNone
	case state.ZeroTrust:
		return e2eeformat.PinZeroTrust
	}
	return e2eeformat.PinRequired
}
