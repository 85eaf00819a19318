package kms

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/child"
	"github.com/sotto-edge/sotto/bench/internal/proc"
	"github.com/sotto-edge/sotto/bench/internal/quantile"
	"github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/kms/door"
	"github.com/sotto-edge/sotto/kms/wire"
)

const domain = "bench.example"

// measure measures each database, one after the other.
func measure(ctx context.Context, c *Command) (*Result, error) {
	r := &Result{Bench: "kms", Machine: proc.Here(), Clients: c.Clients, Suite: c.Suite}
	for _, engine := range []struct{ name, database string }{{"sqlite", ""}, {"postgresql", c.Postgres}} {
		if engine.name == "postgresql" && engine.database == "" {
			continue
		}
		e, err := c.engine(ctx, engine.database)
		if err != nil {
			return nil, fmt.Errorf("bench: %s: %w", engine.name, err)
		}
		e.Engine = engine.name
		r.Engines = append(r.Engines, e)
	}
	return r, nil
}

// service is a KMS that runs for the bench, and who signs tokens for it.
type service struct {
	*child.Process
	issuer *token.Signer
	data   string
	suite  channel.Suite
	roots  *x509.CertPool
}

// start runs `kms serve`.
func (c *Command) start(ctx context.Context, database string) (*service, error) {
	s := &service{issuer: token.NewSigner(token.NewSeed()), suite: channel.Hybrid}
	if c.Suite == "p256" {
		s.suite = channel.P256
	}
	der, err := x509.MarshalPKIXPublicKey(s.issuer.Public())
	if err != nil {
		return nil, err
	}
	s.Process, err = child.Run(func(dir string) (*exec.Cmd, error) {
		s.data = filepath.Join(dir, "kms")
		issuers := filepath.Join(dir, "issuers.pem")
		args := []string{"kms", "serve", "-data", s.data, "-domain", domain, "-issuers", issuers}
		args = append(args, "-keys-per-day", "1000000000") // counted as usual, but no run reaches it
		if database != "" {
			args = append(args, "-database", database)
		}
		return exec.Command(c.Server, args...), os.WriteFile(issuers, pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}), 0o600)
	})
	if err != nil {
		return nil, err
	}
	err = s.Await(ctx, func() (bool, error) {
		// The socket's file exists a moment before the server listens on it.
		conn, err := door.Dial(filepath.Join(s.data, "kms.sock"))(ctx)
		if err != nil {
			return false, nil
		}
		_ = conn.Close()
		text, err := os.ReadFile(filepath.Join(s.data, "certificate.pem"))
		s.roots = x509.NewCertPool()
		return s.roots.AppendCertsFromPEM(text), err
	})
	if err != nil {
		return nil, errors.Join(err, s.Stop())
	}
	return s, nil
}

// client returns one of a user with a key of his own.
func (s *service) client(name string) (*kms.Client, error) {
	_, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return nil, err
	}
	proof, err := token.NewProofKey(key.Public())
	if err != nil {
		return nil, err
	}
	dial := door.Dial(filepath.Join(s.data, "kms.sock"))
	return kms.New(kms.Config{
		Domain: domain, Roots: s.roots, Client: "bench", Key: key, Suite: s.suite,
		Dial: func(ctx context.Context) (kms.Conn, error) { return dial(ctx) },
		Token: func(context.Context) (string, error) {
			return s.issuer.Sign(token.Claims{Audience: token.KMS, Subject: name, Domain: domain, Proof: proof.Thumbprint(), Expires: time.Now().Add(time.Hour)})
		},
	})
}

// engine measures a service on one database.
func (c *Command) engine(ctx context.Context, database string) (e Engine, err error) {
	s, err := c.start(ctx, database)
	if err != nil {
		return e, err
	}
	defer func() { err = errors.Join(err, s.Stop()) }()

	clients := make([]*kms.Client, c.Clients)
	spaces := make([]wire.Resource, c.Clients)
	defer func() {
		for _, one := range clients {
			if one != nil {
				err = errors.Join(err, one.Close())
			}
		}
	}()
	var making sync.WaitGroup
	errs := make([]error, c.Clients)
	for i := range clients {
		making.Go(func() {
			one, err := s.client(fmt.Sprintf("u_%d", i))
			if err == nil {
				clients[i] = one
				spaces[i], err = one.CreateResource(ctx, wire.NewResource{Count: 1})
			}
			errs[i] = err
		})
	}
	making.Wait()
	if err := errors.Join(errs...); err != nil {
		return e, err
	}
	if u, err := proc.Of(s.PID); err == nil {
		e.RSS = u.RSS
	}
	for _, load := range []struct {
		name string
		do   func(i int) error
	}{
		{Handshake, func(i int) error {
			one, err := s.client(fmt.Sprintf("u_%d", i))
			if err != nil {
				return err
			}
			return errors.Join(one.Ping(ctx), one.Close())
		}},
		{Create, func(i int) error {
			keys, err := clients[i].CreateKeys(ctx, 1, spaces[i].URI)
			for _, k := range keys {
				k.Wipe()
			}
			return err
		}},
		{Read, func(i int) error {
			k, err := clients[i].Key(ctx, spaces[i].Current)
			k.Wipe()
			return err
		}},
	} {
		l, err := c.load(ctx, s.PID, load.do)
		if err != nil {
			return e, fmt.Errorf("%s: %w", load.name, err)
		}
		l.Request = load.name
		e.Loads = append(e.Loads, l)
	}
	return e, nil
}

// load lets each client ask until the time is over. The first error ends it.
func (c *Command) load(ctx context.Context, pid int, do func(i int) error) (l Load, err error) {
	ctx, stop := context.WithTimeout(ctx, c.Duration)
	defer stop()
	samples, errs, late := make([]quantile.Samples, c.Clients), make([]error, c.Clients), make([]int, c.Clients)
	before, err := proc.Of(pid)
	if err != nil {
		return l, err
	}
	busy, err := proc.Busy()
	if err != nil {
		return l, err
	}
	begin := time.Now()
	var asking sync.WaitGroup
	for i := range c.Clients {
		asking.Go(func() {
			for first := true; first || ctx.Err() == nil; first = false { // once at least, however busy the machine is
				at := time.Now()
				switch err := do(i); {
				case errors.Is(err, wire.Refuse(wire.StatusUnavailable, "")):
					late[i]++
					continue
				case err != nil:
					errs[i] = err
					stop()
					return
				}
				samples[i] = append(samples[i], time.Since(at).Seconds())
			}
		})
	}
	asking.Wait()
	took := time.Since(begin)
	if err := errors.Join(errs...); err != nil {
		return l, err
	}
	after, err := proc.Of(pid)
	if err != nil {
		return l, err
	}
	busyAfter, err := proc.Busy()
	if err != nil {
		return l, err
	}
	var all quantile.Samples
	for i, s := range samples {
		all = append(all, s...)
		l.Unavailable += late[i]
	}
	spent := after.CPU() - before.CPU()
	return Load{
		Requests: len(all), Unavailable: l.Unavailable, PerSecond: float64(len(all)) / took.Seconds(), LatencyP50: all.At(0.5), LatencyP99: all.At(0.99),
		ServerCPUNSPerRequest: float64(spent) / float64(max(1, len(all))), OthersCPURatio: float64(busyAfter-busy-spent) / float64(took),
	}, nil
}
