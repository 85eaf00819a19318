package inbound

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"time"

	"github.com/emersion/go-smtp"
	"golang.org/x/sync/semaphore"
	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/feature/messaging/mailformat"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/net/httpserver"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

const (
	maxMailConnections       = 512 // that have named a valid recipient
	mailConnectionsPerSource = 50
	maxRecipients            = 100       // RFC 5321 §4.5.3.1.8
	maxLineBytes             = 256 << 10 // programs send HTML without line breaks
	maxBufferedBytes         = 3 * mailformat.MaxBytes

	commandTimeout  = 5 * time.Minute // RFC 5321 §4.5.3.2.7; it also bounds the transfer of a message
	deliveryTimeout = 5 * time.Minute // senders wait 10 (RFC 5321 §4.5.3.2.6)
	drainTimeout    = 2 * time.Second
)

// mailServer receives mail over SMTP and LMTP. It has no queue and no client, so it can neither relay
// nor bounce.
type mailServer struct {
	poster   poster
	limits   *limits
	senders  *semaphore.Weighted // of maxMailConnections
	buffered *semaphore.Weighted // bytes of the messages in progress
	parsing  *semaphore.Weighted // one message at a time, because images are decoded in memory
	outcomes *obs.Counters
	log      *slog.Logger
	warnings rate.Sometimes
}

func startMail(group *run.Group, cfg Config, b *budget.Budget, p poster, tlsConfig *tls.Config) error {
	m := &mailServer{
		poster: p, limits: newLimits(), buffered: semaphore.NewWeighted(maxBufferedBytes), parsing: semaphore.NewWeighted(1),
		senders: semaphore.NewWeighted(maxMailConnections), log: cfg.Log, warnings: rate.Sometimes{Interval: 10 * time.Second},
		outcomes: cfg.Metrics.Counters("sotto_inbound_mail_total", "Recipients of incoming mail, by the result of the delivery.",
			"outcome", append(slices.Sorted(maps.Keys(listReplies())), outcomeOK, outcomeDuplicate)...),
	}
	for protocol, address := range map[string]string{"smtp": cfg.SMTPListen, "lmtp": cfg.LMTPListen} {
		if address == "" {
			continue
		}
		tcp, err := hostaddr.ListenTCP(address)
		if err != nil {
			return fmt.Errorf("inbound: %s: %w (docs/operate/incoming-mail.md#receiving-the-mail)", protocol, err)
		}
		cfg.Log.Info("listening", "protocol", protocol, "address", tcp.Addr().String())
		listener := b.Wrap(httpserver.NewLimiter(mailConnectionsPerSource, cfg.Log).Wrap(tcp))
		server := smtp.NewServer(nil)
		server.LMTP, server.Domain, server.TLSConfig, server.EnableSMTPUTF8 = protocol == "lmtp", cfg.Domain, tlsConfig, true
		server.MaxMessageBytes, server.MaxRecipients, server.MaxLineLength = mailformat.MaxBytes, maxRecipients, maxLineBytes
		server.ReadTimeout, server.WriteTimeout = commandTimeout, time.Minute
		server.ErrorLog = slog.NewLogLogger(cfg.Log.Handler(), slog.LevelDebug) // mostly the resets of scanners and health checks
		group.Go(protocol, func(ctx context.Context) error { return m.serveListener(ctx, server, listener) })
	}
	return nil
}

// serveListener returns when the context ends. Deliveries in progress then fail temporarily.
func (m *mailServer) serveListener(ctx context.Context, server *smtp.Server, listener net.Listener) error {
	server.Backend = smtp.BackendFunc(func(c *smtp.Conn) (smtp.Session, error) {
		budget.Find(c.Conn()).NoteProgress()
		return &mailSession{server: m, lifetime: ctx, conn: c.Conn()}, nil
	})
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	if err := server.Serve(listener); ctx.Err() == nil {
		return err
	}
	drain, cancel := context.WithTimeout(context.WithoutCancel(ctx), drainTimeout)
	defer cancel()
	_ = server.Shutdown(drain) // idle connections end with the process
	return nil
}

// reportResult counts the result for one recipient, and returns its reply, or nil for success.
func (m *mailServer) reportResult(c credential, err error) error {
	outcome := classifyMailResult(err)
	m.outcomes.Inc(outcome)
	reply, refused := listReplies()[outcome]
	if !refused {
		return nil
	} else if outcome == outcomeMalformed {
		reply.Message = err.Error()
	}
	if outcome != outcomeUnknownAddress {
		m.warnings.Do(func() { m.log.Warn("mail not posted", "space", c.space.String(), "outcome", outcome, "err", err) })
	}
	return &reply
}
