package factors

import (
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"

	"rsc.io/qr"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/passkey"
	"github.com/sotto-edge/sotto/feature/identity/provenance"
	"github.com/sotto-edge/sotto/feature/identity/totp"
	"github.com/sotto-edge/sotto/internal/auth/confirmation"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// factorState is the state of a flow that verifies or enrolls a factor.
type factorState struct {
	Enroll   bool              `json:"enroll,omitempty"`
	TOTPKey  totp.Key          `json:"totpKey,omitempty"` // offered, not yet confirmed
	Ceremony *passkey.Ceremony `json:"ceremony,omitempty"`

	Basis        confirmation.Basis `json:"basis,omitzero"` // of the sign-in
	FromProvider bool               `json:"fromProvider,omitempty"`
}

// enrollment adds a factor to an account, during a sign-in or from a session.
type enrollment struct {
	factorSet
	state *factorState
}

// offerTOTP returns the flow's new key. The key stays the same, since the user may have scanned it.
func (en enrollment) offerTOTP() (wire.TOTPEnrollment, error) {
	if en.state.TOTPKey == nil {
		en.state.TOTPKey = totp.NewKey()
	}
	uri := en.state.TOTPKey.URI("Sotto", en.account.Email)
	code, err := qr.Encode(uri, qr.M)
	if err != nil {
		return wire.TOTPEnrollment{}, fmt.Errorf("identity: encode QR code: %w", err)
	}
	code.Scale = 4
	return wire.TOTPEnrollment{Secret: en.state.TOTPKey.Base32(), URI: uri, QRCode: "data:image/png;base64," + base64.StdEncoding.EncodeToString(code.PNG())}, nil
}

func (en enrollment) offerPasskey(origin string) (out wire.PasskeyOptions, err error) {
	if err := en.checkLimit(); err != nil {
		return out, err
	}
	en.state.Ceremony, out.Create, err = passkey.BeginRegistration(origin, en.passkeyUser())
	return out, explainPasskeyError(err)
}

func (en enrollment) checkLimit() error {
	if len(en.rows) >= maxFactors {
		return problem.Coded(http.StatusConflict, wire.CodeFactorLimit, fmt.Sprintf("an account can have %d second factors", maxFactors), "remove one first")
	}
	return nil
}

func explainPasskeyError(err error) error {
	switch {
	case errors.Is(err, passkey.ErrOrigin):
		return problem.Coded(http.StatusBadRequest, wire.CodePasskeyOrigin, err.Error(), "open the page by its host name, or use an authenticator app")
	case errors.Is(err, passkey.ErrNoCredential):
		return problem.Coded(http.StatusConflict, wire.CodePasskeyHost, err.Error(), "use a code, then add a passkey on this host name")
	}
	return err
}

// complete verifies the response to an offer and stores the factor. A new authenticator app replaces
// the previous one. The first factor comes with recovery codes and signs out the user's other
// devices, which have only shown a password. e.Device stays signed in.
func (en enrollment) complete(in wire.FactorResponse, e core.Entry) (recoveryCodes []string, err error) {
	e.Event = "factor.add"
	f := factorRow{}
	if in.Name != "" {
		if f.name, err = input.ParseName(in.Name); err != nil {
			return nil, core.BadRequest(fmt.Errorf("name: %w", err))
		}
	}
	switch {
	case in.Code != "" && en.state.TOTPKey != nil:
		err = en.confirmTOTP(&f, in.Code, e)
	case in.Code == "" && en.state.Ceremony != nil:
		err = en.confirmPasskey(&f, in.Credential, e)
	default:
		err = core.BadRequest(errors.New("request a TOTP key or the passkey options first"))
	}
	if err != nil {
		return nil, err
	}
	if _, err := en.tx.Exec(insertFactor, f.id, en.account.ID, f.kind, f.name, store.Micros(en.core.Now()), f.data, f.lastStep); err != nil {
		return nil, err
	}
	if err := provenance.RecordFactor(en.tx, f.id, en.state.Basis); err != nil {
		return nil, err
	}
	e.Object = f.kind + " " + f.id
	if err := en.core.Record(en.tx, e); err != nil || len(en.rows) > 0 {
		return nil, err
	}
	if err := en.signOutOthers(e.Device); err != nil {
		return nil, err
	}
	return en.replaceRecoveryCodes()
}

func (en enrollment) confirmTOTP(f *factorRow, code string, e core.Entry) error {
	step, valid := en.state.TOTPKey.Verify(normalizeCode(code), en.core.Now())
	if !valid {
		return core.Refuse(e, causeCodeWrong, errCodeWrong())
	}
	f.id, f.kind, f.lastStep = id.New("f_"), wire.MethodTOTP, step
	f.data = en.secrets.Wrap(totpPurpose, en.account.ID, en.state.TOTPKey)
	previous, replaces := en.findKind(wire.MethodTOTP)
	if !replaces {
		return en.checkLimit()
	}
	_, err := en.tx.Exec(deleteFactor, previous.id, en.account.ID)
	return err
}

func (en enrollment) confirmPasskey(f *factorRow, response []byte, e core.Entry) error {
	credential, err := en.state.Ceremony.Register(en.passkeyUser(), response)
	if err != nil {
		return refusePasskey(e, err)
	}
	f.id, f.kind = derivePasskeyID(credential.ID), wire.MethodPasskey
	if _, err := core.QueryOne(en.tx, selectFactorOwner, core.ScanText, f.id); err == nil {
		return refusePasskey(e, errors.New("the credential is already registered"))
	} else if !errors.Is(err, store.ErrNone) {
		return err
	}
	if f.data, err = core.EncodeJSON(credential); err != nil {
		return err
	}
	return en.checkLimit()
}

func (en enrollment) signOutOthers(current string) error {
	open, err := devices.ListOpen(en.tx, en.account.ID)
	for _, d := range open {
		if err == nil && d.ID != current && !d.IsIntegration() {
			err = en.sessions.SignOut(en.tx, d)
		}
	}
	return err
}
