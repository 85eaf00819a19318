// Package ops implements the HTTP administration API of a running KMS, for operators and officers:
// state, rotation, deletion and consent to plaintext services.
//
// It opens no listener: serve the operator API on a socket that only the KMS's operator can open.
// The keyring executes and audits each action.
//
// Guarantees:
//   - A decision that belongs to the organisation requires an officer's credential.
//   - Revoking a service's access requires none, so that a compromise can be stopped at once.
//   - No response contains a key.
package ops

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"strings"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/kms/decision"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/wire"
)

// Config is what the API is about.
type Config struct {
	Keyring *keyring.Keyring
	Ready   func() error      // nil: the keyring's
	Metrics http.Handler      // nil: none
	Forget  func(user string) // ends the sessions of an account that was removed; nil: they last as long as its token
	Sealed  func()            // forgets keys that the keyring does not know of; nil: there are none
	SignIns SignIns           // nil: their routes are not served
	Log     *slog.Logger      // [discards]

	Transfers keyring.Transfers // zero: transfers are refused
}

// Operator is who runs the KMS, in the audit.
const Operator = "operator"

// Rotation says what to rotate.
type Rotation struct {
	Level    string   `json:"level"` // root, organisation or resource
	Resource wire.URI `json:"resource"`
}

// Rotated says what came of it.
type Rotated struct {
	Wrapped int      `json:"wrapped"`           // keys that were wrapped anew
	Damaged int      `json:"damaged,omitempty"` // keys that do not open, and stay as they are
	Current wire.URI `json:"current"`           // of a resource: its new current key
}

// RotatedAll counts the resources that got a new current key.
type RotatedAll struct {
	Resources int `json:"resources"`
}

// Deletion asks for one, or agrees to it.
type Deletion struct {
	Resource wire.URI `json:"resource"`
	Days     int      `json:"days"`
}

// Consent says whether a type of service may see plaintext. In an answer it says whether it may now: a second officer may have to agree.
type Consent struct {
	Type    keyring.Service `json:"type"`
	Allowed bool            `json:"allowed"`
}

// Named is an officer or account. The credential of a new officer is shown this once.
type Named struct {
	Name       string `json:"name"`
	Credential string `json:"credential,omitempty"`
}

// problem is a refusal with its status.
type problem struct {
	status int
	what   string
}

func (p problem) Error() string { return p.what }

// statuses are what errors of the keyring mean here. Others are 503.
var statuses = map[error]int{
	keyring.ErrOfficer: http.StatusForbidden, keyring.ErrSame: http.StatusForbidden, keyring.ErrDays: http.StatusBadRequest, keyring.ErrService: http.StatusBadRequest,
	keyring.ErrName: http.StatusBadRequest, keyring.ErrDeletion: http.StatusConflict, keyring.ErrNobody: http.StatusNotFound, keyring.ErrMany: http.StatusConflict,
	keyring.ErrStay: http.StatusConflict, keyring.ErrAlone: http.StatusConflict, keyring.ErrKey: http.StatusConflict,
	keyring.ErrHasOfficers: http.StatusConflict, keyring.ErrNotSingle: http.StatusConflict, keyring.ErrLastOfficer: http.StatusConflict,
}

// New returns the handler.
func New(cfg Config) http.Handler {
	if cfg.Ready == nil {
		cfg.Ready = cfg.Keyring.Ready
	}
	if cfg.Forget == nil {
		cfg.Forget = func(string) {}
	}
	if cfg.Sealed == nil {
		cfg.Sealed = func() {}
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	a := &api{cfg: cfg, mux: http.NewServeMux()}
	a.mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		if err := cfg.Ready(); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		_, _ = io.WriteString(w, "ok\n") // a probe that went away is none of ours
	})
	if cfg.Metrics != nil {
		a.mux.Handle("GET /metrics", cfg.Metrics)
	}
	a.register()
	if cfg.SignIns != nil {
		a.registerSignIns(cfg.SignIns)
	}
	return a.mux
}

type api struct {
	cfg      Config
	mux      *http.ServeMux
	gathered gathering
}

// anybody and officers are who may call: the latter have shown a credential.
const (
	anybody  = false
	officers = true
)

func (a *api) register() {
	k := a.cfg.Keyring
	handle(a, "GET /v1/state", anybody, func(ctx context.Context, _ string, _ struct{}) (keyring.State, error) { return k.State(ctx) })
	handle(a, "POST /v1/rotate", anybody, a.rotate)
	handle(a, "POST /v1/rotate/resources", anybody, func(ctx context.Context, who string, _ struct{}) (out RotatedAll, err error) {
		out.Resources, err = k.RotateAllResources(ctx, who)
		return out, err
	})
	handle(a, "POST /v1/unseal", anybody, a.unseal)
	handle(a, "POST /v1/seal", anybody, func(ctx context.Context, who string, _ struct{}) (struct{}, error) {
		defer a.cfg.Sealed() // afterwards nothing can be recorded, so nothing is kept any more
		return struct{}{}, k.Seal(ctx, who)
	})
	handle(a, "POST /v1/look", anybody, func(ctx context.Context, who string, d Deletion) (keyring.Metadata, error) {
		return k.Metadata(ctx, who, d.Resource)
	})
	handle(a, "POST /v1/deletions", officers, func(ctx context.Context, who string, d Deletion) (struct{}, error) {
		return struct{}{}, k.AskDeletion(ctx, who, d.Resource, d.Days)
	})
	handle(a, "POST /v1/deletions/agree", officers, func(ctx context.Context, who string, d Deletion) (keyring.Deletion, error) {
		return k.AgreeDeletion(ctx, who, d.Resource)
	})
	handle(a, "POST /v1/deletions/cancel", officers, func(ctx context.Context, who string, d Deletion) (struct{}, error) {
		return struct{}{}, k.CancelDeletion(ctx, who, d.Resource)
	})
	handle(a, "POST /v1/consents", anybody, func(ctx context.Context, who string, c Consent) (_ Consent, err error) {
		switch {
		case !c.Allowed:
			err = k.TakeConsent(ctx, who, c.Type)
		case who == Operator:
			err = keyring.ErrOfficer
		default:
			c.Allowed, err = k.GiveConsent(ctx, who, c.Type)
		}
		return c, err
	})
	handle(a, "POST /v1/transfers", anybody, func(ctx context.Context, who string, q keyring.Transfer) (keyring.TransferResult, error) {
		if who == Operator {
			return a.cfg.Transfers.Request(ctx, who, q)
		}
		return a.cfg.Transfers.Approve(ctx, who, q)
	})
	handle(a, "GET /v1/services", anybody, func(ctx context.Context, _ string, _ struct{}) ([]keyring.Account, error) { return k.Accounts(ctx) })
	handle(a, "POST /v1/services", officers, func(ctx context.Context, who string, c keyring.Account) (struct{}, error) {
		c.Officer = who
		return struct{}{}, k.AddAccount(ctx, c)
	})
	handle(a, "POST /v1/services/agree", officers, func(ctx context.Context, who string, c keyring.Account) (struct{}, error) {
		return struct{}{}, k.AgreeAccount(ctx, who, c.Name, c.Key)
	})
	handle(a, "POST /v1/services/remove", anybody, func(ctx context.Context, who string, n Named) (struct{}, error) {
		err := k.RemoveAccount(ctx, who, n.Name)
		if err == nil {
			a.cfg.Forget(n.Name)
		}
		return struct{}{}, err
	})
	handle(a, "GET /v1/officers", anybody, func(ctx context.Context, _ string, _ struct{}) ([]keyring.Officer, error) { return k.Officers(ctx) })
	handle(a, "POST /v1/officers", anybody, func(ctx context.Context, who string, n Named) (Named, error) {
		if who == Operator {
			who = ""
		}
		return issueCredential(n.Name, func(credential string) error { return k.AddOfficer(ctx, who, n.Name, credential) })
	})
	quorum := keyring.Quorum{Keyring: k}
	handle(a, "POST /v1/officers/single", anybody, a.appointSingleAdministrator)
	handle(a, "POST /v1/officers/require-two", officers, func(ctx context.Context, who string, n Named) (Named, error) {
		return issueCredential(n.Name, func(credential string) error { return quorum.RequireTwoOfficers(ctx, who, n.Name, credential) })
	})
	handle(a, "POST /v1/officers/remove", officers, func(ctx context.Context, who string, n Named) (struct{}, error) {
		return struct{}{}, k.RemoveOfficer(ctx, who, n.Name)
	})
}

var validCredential = lazyregexp.New(`^ko_[a-z0-9]{32}$`)

// appointSingleAdministrator accepts a credential that the caller has generated. Such a request can be
// repeated after its response was lost.
func (a *api) appointSingleAdministrator(ctx context.Context, _ string, n Named) (Named, error) {
	appoint := func(credential string) error {
		return keyring.Quorum{Keyring: a.cfg.Keyring}.AppointSingleAdministrator(ctx, n.Name, credential)
	}
	if n.Credential == "" || n.Name == Operator {
		return issueCredential(n.Name, appoint)
	}
	if !validCredential().MatchString(n.Credential) {
		return Named{}, problem{http.StatusBadRequest, "a credential is ko_ and 32 random lowercase letters or digits"}
	}
	if name, err := a.cfg.Keyring.Officer(ctx, n.Credential); err == nil && name == n.Name {
		return n, nil
	}
	return n, appoint(n.Credential)
}

func issueCredential(name string, appoint func(credential string) error) (Named, error) {
	if name == Operator { // reserved in the audit log
		return Named{}, keyring.ErrName
	}
	officer := Named{Name: name, Credential: "ko_" + id.Secret()}
	return officer, appoint(officer.Credential)
}

func (a *api) rotate(ctx context.Context, who string, r Rotation) (out Rotated, err error) {
	switch r.Level {
	case "root":
		out.Wrapped, err = a.cfg.Keyring.RotateRoot(ctx, who)
	case "organisation":
		return rotateKEK(ctx, a.cfg.Keyring, who)
	case "resource":
		out.Current, err = a.cfg.Keyring.RotateResource(ctx, who, r.Resource)
	default:
		err = problem{http.StatusBadRequest, "level: want root, organisation or resource"}
	}
	return out, err
}

func rotateKEK(ctx context.Context, k *keyring.Keyring, who string) (Rotated, error) {
	out, err := k.RotateKEK(ctx, who)
	return Rotated{Wrapped: out.Keys, Damaged: out.Damaged}, err
}

// longestBody bounds a request.
const longestBody = 16 << 10

// handle serves one operation: JSON in, JSON out, and a line of text for what went wrong.
func handle[In, Out any](a *api, pattern string, officer bool, do func(ctx context.Context, who string, in In) (Out, error)) {
	a.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		who := Operator
		out, err := func() (out Out, err error) {
			if shown := r.Header.Get("Authorization"); shown != "" {
				if who, err = a.cfg.Keyring.Officer(r.Context(), strings.TrimPrefix(shown, "Bearer ")); err != nil {
					return out, err
				}
			} else if officer {
				return out, keyring.ErrOfficer
			}
			var in In
			if r.Method == http.MethodPost {
				if err := decode(http.MaxBytesReader(w, r.Body, longestBody), &in); err != nil {
					return out, problem{http.StatusBadRequest, err.Error()}
				}
			}
			return do(r.Context(), who, in)
		}()
		if err != nil {
			status := status(err)
			err = decision.RecordRefusal(r.Context(), a.cfg.Keyring, cmp.Or(who, Operator), pattern, err)
			a.cfg.Log.Warn("operator request refused", "request", pattern, "status", status, "err", err)
			http.Error(w, err.Error(), status)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", "no-store")
		_ = json.NewEncoder(w).Encode(out) // who went away asks again
	})
}

func decode(r io.Reader, in any) error {
	text, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	if err := d.Decode(in); err != nil {
		return err
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return errors.New("unexpected data after the JSON object")
	}
	return nil
}

func status(err error) int {
	var p problem
	var told *wire.Error
	switch {
	case errors.As(err, &p):
		return p.status
	case errors.As(err, &told):
		return told.Status
	}
	for known, status := range statuses {
		if errors.Is(err, known) {
			return status
		}
	}
	return http.StatusServiceUnavailable
}
