package dialin

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/net/budget"
)

const (
	emergencyPattern = "/api/v1/emergency-call"
	passKind         = "emergency-pass"
	// passLifetime ends a pass before the status list forgets that its device has signed out.
	passLifetime  = issuer.EndedPersonalDeviceRetention
	helloTimeout  = 5 * time.Second
	maxHelloBytes = 2048
)

var errInvalidPass = errors.New("the emergency pass is invalid, expired or revoked")

// emergencyPass lets a device call emergency numbers, and nothing else, after its tokens have expired.
type emergencyPass struct {
	User   string    `json:"user"`
	Device string    `json:"device"`
	Issued time.Time `json:"issued"`
}

// emergencyRelay connects the WebSocket of a web client to a gateway. It needs no database, room, identity
// service or identity provider.
type emergencyRelay struct {
	signer   *token.Signer
	users    *issuer.Statuses
	own, all func() []http.RoundTripper // gateways
	log      *slog.Logger
	refused  atomic.Int64
}

func (p *Phones) serveEmergencyCalls() {
	p.emergency = &emergencyRelay{
		signer: token.NewSigner(p.cfg.Seed.Derive("emergency passes")), users: p.cfg.Users,
		own: p.hub.Gateways, all: p.gateways.Gateways, log: p.cfg.Log,
	}
	p.AddRoute(p.emergency, emergencyPattern)
	p.cfg.Metrics.CounterFunc("sotto_sip_link_emergency_refused_total", "Emergency streams of web clients without a valid pass, or that no gateway took.",
		func() float64 { return float64(p.emergency.refused.Load()) })
}

// IssueEmergencyPass implements phoneline.PassIssuer.
func (p *Phones) IssueEmergencyPass(user, device string) string {
	return p.emergency.signPass(emergencyPass{user, device, time.Now()})
}

func (e *emergencyRelay) signPass(pass emergencyPass) string {
	text, _ := json.Marshal(pass) // cannot fail
	return e.signer.SignDocument(passKind, text)
}

// verifyPass applies the revocations that this node knows.
func (e *emergencyRelay) verifyPass(document string) (user string, _ error) {
	var pass emergencyPass
	text, err := e.signer.Verifier().VerifyDocument(passKind, document)
	if err != nil || json.Unmarshal(text, &pass) != nil {
		return "", errInvalidPass
	}
	if time.Since(pass.Issued) > passLifetime {
		return "", errInvalidPass
	}
	account := e.users.Account(pass.User)
	if !account.IsActive() || account.WasDisabledSince(pass.Issued) || account.WasSignedOutSince(pass.Issued, pass.Device) ||
		e.users.Device(pass.Device) != issuer.DeviceActive {
		return "", errInvalidPass
	}
	return pass.User, nil
}

// ServeHTTP accepts any origin, because a browser does not add the pass by itself.
func (e *emergencyRelay) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	conn, err := websocket.Accept(w, r, &websocket.AcceptOptions{InsecureSkipVerify: true})
	if err != nil {
		return // Accept has answered
	}
	var copying sync.WaitGroup
	defer copying.Wait()
	ctx, cancel := context.WithCancel(context.WithoutCancel(r.Context()))
	defer cancel()
	fromGateway, toGateway, err := e.openStream(ctx, conn)
	if err != nil {
		e.refused.Add(1)
		_ = conn.Close(websocket.StatusPolicyViolation, err.Error())
		return
	}
	client := websocket.NetConn(ctx, conn, websocket.MessageText)
	defer client.Close()
	defer fromGateway.Close()
	defer toGateway.Close()
	copying.Go(func() {
		_, _ = io.Copy(toGateway, client) // the gateway logs how the call has ended
		_ = toGateway.Close()
		_ = client.SetWriteDeadline(time.Now().Add(helloTimeout))
	})
	_, _ = io.Copy(client, fromGateway)
}

// openStream tries this node's gateways first: they are at the caller's site, and listing the others may wait
// for unreachable nodes.
func (e *emergencyRelay) openStream(ctx context.Context, conn *websocket.Conn) (io.ReadCloser, io.WriteCloser, error) {
	request, err := e.readHello(ctx, conn)
	if err != nil {
		return nil, nil, err
	}
	budget.Release(ctx)
	for _, list := range []func() []http.RoundTripper{e.own, e.all} {
		for _, gateway := range list() {
			in, out, failure := phonelink.OpenEmergencyStream(ctx, gateway, request)
			if failure == nil {
				return in, out, nil
			}
			err = failure
		}
	}
	e.log.Error("sip: no gateway took an emergency call", "user", request.User, "err", err)
	return nil, nil, errors.New("no SIP gateway took the call")
}

func (e *emergencyRelay) readHello(ctx context.Context, conn *websocket.Conn) (phonelink.EmergencyRequest, error) {
	ctx, cancel := context.WithTimeout(ctx, helloTimeout)
	defer cancel()
	var hello struct {
		Pass, Number string
		Key          []byte
	}
	conn.SetReadLimit(maxHelloBytes)
	if _, text, err := conn.Read(ctx); err != nil || json.Unmarshal(text, &hello) != nil {
		return phonelink.EmergencyRequest{}, errors.New("the first message must be JSON with pass, number and key")
	}
	user, err := e.verifyPass(hello.Pass)
	return phonelink.EmergencyRequest{User: user, Number: hello.Number, Key: hello.Key}, err
}
