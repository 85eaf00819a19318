package recording

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/client/connectorauth"
	"github.com/sotto-edge/sotto/internal/auth/connectorcert"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/net/reversehttp"
	"github.com/sotto-edge/sotto/kms/link"
)

const linkDialTimeout = 10 * time.Second

// Config configures the connector's process.
type Config struct {
	Dir          string // holds the key of the service account, and the ciphertext of the video in progress
	Domain       string // of the KMS
	KMSRootsFile string // read for each recording, because the KMS may not have started yet
	Name         string // of the service account
}

// Server is the connector's side of the connections that a Hub opens.
type Server struct {
	log      *slog.Logger
	accounts *accounts
	vault    vault
	offers   offers
	studio   *studio
	mux      http.ServeMux
	sessions sync.WaitGroup
}

// OpenServer returns a connector whose sessions end with the context. It creates its key at the
// first start.
func OpenServer(ctx context.Context, cfg Config, log *slog.Logger) (_ *Server, err error) {
	s := &Server{log: log}
	if s.accounts, err = openAccounts(cfg); err != nil {
		return nil, err
	}
	primary := s.accounts.getPrimary()
	if s.vault, err = newVault(primary.Seed()); err != nil {
		return nil, err
	}
	if s.studio, err = openStudio(filepath.Join(cfg.Dir, spoolDirectory), log); err != nil {
		return nil, err
	}
	public := token.NewSigner(primary.Seed()).Public()
	s.mux.HandleFunc("GET "+keyPath, func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(public) // the caller may have disconnected
	})
	s.mux.HandleFunc("GET "+sessionPath, func(w http.ResponseWriter, r *http.Request) {
		if socket, err := websocket.Accept(w, r, nil); err == nil {
			s.sessions.Go(func() { s.serveConnection(ctx, newConn(ctx, socket)) })
		}
	})
	log.Info("recording connector started", slog.String("public", base64.StdEncoding.EncodeToString(public)), slog.String("approve", primary.ApprovalCommand()))
	return s, nil
}

// ServeHTTP accepts sessions.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) { s.mux.ServeHTTP(w, r) }

// DialIn serves the node at a URL through an outbound connection, until the context ends.
func (s *Server) DialIn(ctx context.Context, url, bearer string, transport http.RoundTripper) {
	log := s.log.With(slog.String("server", url))
	tunnels := http.NewServeMux()
	tunnels.HandleFunc("POST "+tunnelPath, func(w http.ResponseWriter, r *http.Request) {
		reversehttp.ServeTunnel(w, r, func(ctx context.Context, stream net.Conn) { reversehttp.ServeHTTP1(ctx, reversehttp.Wrap(stream), s) })
	})
	reversehttp.Dialer{
		URL: strings.TrimRight(url, "/") + LinkPath, Token: bearer, Client: &http.Client{Transport: transport}, Timeout: linkDialTimeout,
		Unauthorized: errors.New("the token does not match the appliance's recording.connector_token_file"),
		OnError:      func(err error) { log.Warn("cannot connect to the appliance", slog.Any("err", err)) },
	}.Run(ctx, func(conn *reversehttp.Conn) {
		log.Info("connected to the appliance")
		reversehttp.Serve(ctx, conn, tunnels)
	})
}

// Close waits for the sessions. The context of OpenServer must have ended.
func (s *Server) Close() error {
	s.sessions.Wait()
	return nil
}

func (s *Server) serveConnection(ctx context.Context, c *conn) {
	defer c.close()
	var q request
	if c.receive(ctx, &q) != nil {
		return
	}
	var r response
	var err error
	switch {
	case q.Open != nil:
		err = s.serveRecording(ctx, c, q)
	case q.Offer != nil:
		r.Proof, err = s.offers.create(ctx, s.accounts, newKMSDialer(c), *q.Offer)
	case q.Accept != nil:
		r.FileKey, err = s.offers.accept(s.vault, *q.Accept)
	case q.Render != nil:
		r.Video, err = s.studio.serveVideo(ctx, c, s.vault, *q.Render)
	default:
		err = errors.New("a session must be opened first")
	}
	if err != nil {
		r = describeFailure(err) // the node logs it, or the lost connection
	}
	if c.send(ctx, r) == nil {
		awaitClose(ctx, c)
	}
}

// awaitClose gives the node time to read the last response, and discards what it is still sending.
func awaitClose(ctx context.Context, c *conn) {
	_ = c.openTunnel().Close() // cannot fail
	ctx, cancel := context.WithTimeout(ctx, linkDialTimeout)
	defer cancel()
	for c.receive(ctx, new(request)) == nil {
	}
}

// serveRecording follows the group of one meeting. It always ends with an error.
func (s *Server) serveRecording(ctx context.Context, c *conn, open request) (err error) {
	a := *open.Open
	m := &member{assignment: a}
	defer m.erase()
	if m.inbox, err = connectorcert.NewInbox(a.Room, a.Participant, a.Sponsor); err != nil {
		return err
	}
	if m.account, m.key, err = s.accounts.createEscrowKey(ctx, newKMSDialer(c)); err != nil {
		return err
	}
	for r := (response{}); ; {
		var q request
		if err := c.send(ctx, r); err != nil {
			return err
		}
		if err := c.receive(ctx, &q); err != nil {
			return err
		}
		switch r = (response{}); {
		case q.Open != nil:
			err = errors.New("a session is opened only once")
		case q.FileKey != nil:
			var refusal error
			if r, refusal = m.acceptFileKey(s.vault, *q.FileKey); refusal != nil {
				s.log.Warn("file key refused", slog.String("room", a.Room), slog.Any("err", refusal))
				r = describeFailure(refusal) // the escrow does not depend on it
			}
		case q.Caption != nil:
			var refusal error
			if r.Line, refusal = m.captions.sealCaption(*q.Caption, m.key); refusal != nil {
				r = describeFailure(refusal) // any participant can send a malformed one
			}
		case q.Message == "":
			r, err = m.createKeyPackage(ctx, newKMSDialer(c), q.Proof)
		default:
			r, err = m.enterEpoch(q.Epoch, q.Message)
		}
		if err != nil {
			return err
		}
	}
}

// newKMSDialer returns the way to the KMS during a call.
func newKMSDialer(c *conn) connectorauth.Dialer {
	var mu sync.Mutex
	return func(ctx context.Context) (link.Conn, error) {
		mu.Lock()
		defer mu.Unlock()
		// An answer that came after a timeout would be taken for the next call.
		ctx = context.WithoutCancel(ctx)
		_ = c.openTunnel().Close() // discards the rest of the previous connection
		var answer request
		if err := c.send(ctx, response{DialKMS: true}); err != nil {
			return nil, err
		}
		if err := c.receive(ctx, &answer); err != nil {
			return nil, err
		}
		if answer.KMSError != "" {
			return nil, fmt.Errorf("the appliance reports: %s", answer.KMSError)
		}
		return c.openTunnel(), nil
	}
}
