package messagingctl

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/signinflags"
	"github.com/sotto-edge/sotto/feature/messaging/archive"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const signInTimeout = time.Minute

// Compliance is `sotto compliance`.
type Compliance struct {
	Search     complianceSearch     `cmd:"" help:"Search all messages of the organization, and print the matches as JSON lines."`
	Export     complianceExport     `cmd:"" help:"Write the matches of a search and their files to a ZIP archive, as JSON and CSV."`
	Archive    complianceArchive    `cmd:"" help:"Copy every new change of a message, with its files, into a directory."`
	Alerts     complianceAlerts     `cmd:"" help:"Print the DLP alerts as JSON lines."`
	Feeds      complianceFeeds      `cmd:"" help:"List the archives and DLP providers, with their pending changes."`
	RemoveFeed complianceRemoveFeed `cmd:"" help:"Remove an archive's feed."`
}

// officerFlags sign a compliance officer in.
type officerFlags struct {
	Server        string `required:"" help:"URL of the appliance." placeholder:"URL"`
	Email         string `required:"" help:"Email address of an account with the role compliance." placeholder:"ADDRESS"`
	PasswordFile  string `help:"File with the account's password." placeholder:"FILE"`
	ServerRoots   string `type:"existingfile" help:"CA certificates (PEM) trusted for the appliance (default: the system's)." placeholder:"FILE"`
	IdentityRoots string `type:"existingfile" help:"CA certificates (PEM) trusted for the identity service (default: those that the appliance presents)." placeholder:"FILE"`
	signinflags.Flags
}

func (f officerFlags) newClientConfig() (cfg messaging.Config, err error) {
	if !strings.HasPrefix(f.Server, "https://") {
		return cfg, fmt.Errorf("compliance: -server %q is not an https URL", f.Server)
	}
	password, err := f.ReadSecret("--password-file", f.PasswordFile, nil)
	if err != nil {
		return cfg, err
	}
	trust := &tls.Config{}
	if f.ServerRoots != "" {
		if trust.RootCAs, err = certfile.LoadPool(f.ServerRoots); err != nil {
			return cfg, err
		}
	}
	cfg = messaging.Config{URL: f.Server, Transport: egress.NewTransport(trust)}
	cfg.SignIn = func(ctx context.Context, c *identity.Client) error {
		return f.SignIn(ctx, c, f.Server, wire.SignIn{Email: f.Email, Password: password, DeviceName: "sotto compliance"})
	}
	if f.IdentityRoots != "" {
		cfg.Roots, err = certfile.LoadPool(f.IdentityRoots)
	}
	return cfg, err
}

// runSignedIn runs a command on a new device, which it signs out afterwards.
func (f officerFlags) runSignedIn(command func(context.Context, *messaging.Client) error) error {
	cfg, err := f.newClientConfig()
	if err != nil {
		return err
	}
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	connecting, cancel := context.WithTimeout(ctx, f.ExtendTimeout(signInTimeout))
	defer cancel()
	client, err := messaging.Connect(connecting, cfg)
	if err != nil {
		return err
	}
	if err = command(ctx, client); errors.Is(err, messaging.ErrNoConsent) {
		err = fmt.Errorf("%w; two KMS officers enable it with `sotto content enable`", err)
	}
	leaving, cancel := context.WithTimeout(context.WithoutCancel(ctx), signInTimeout)
	defer cancel()
	return errors.Join(err, client.Identity().SignOut(leaving), client.Close())
}

type discoveryFlags struct {
	officerFlags
	Words  []string `arg:"" optional:"" help:"Words that the text or the file names must all contain, in any inflection or as substrings. Supports quoted phrases, the wildcards * and ?, OR and parentheses."`
	Matter string   `help:"Reference of the matter, for the audit log." placeholder:"NAME"`
	Sender []string `help:"Select messages from this email address or account. Repeatable." placeholder:"USER"`
	Member []string `help:"Select the spaces that this email address or account is or was a member of. Repeatable." placeholder:"USER"`
	Space  []string `help:"Select this space. Repeatable." placeholder:"ID"`
	From   string   `help:"Select messages sent at or after this date (UTC) or RFC 3339 time." placeholder:"TIME"`
	Until  string   `help:"Select messages sent on or before this date (UTC), or before this RFC 3339 time." placeholder:"TIME"`
}

func (f discoveryFlags) buildQuery() (q messaging.DiscoveryQuery, err error) {
	q = messaging.DiscoveryQuery{Matter: f.Matter, Text: strings.Join(f.Words, " "), Senders: f.Sender, Members: f.Member, Spaces: f.Space}
	var errs [2]error
	q.From, errs[0] = parseDateOrTime(f.From, 0)
	q.Until, errs[1] = parseDateOrTime(f.Until, 24*time.Hour)
	return q, errors.Join(errs[:]...)
}

// parseDateOrTime adds timeOfDay to a date that has no time.
func parseDateOrTime(text string, timeOfDay time.Duration) (time.Time, error) {
	if t, err := time.Parse(time.DateOnly, text); err == nil {
		return t.Add(timeOfDay), nil
	}
	if t, err := time.Parse(time.RFC3339, text); err == nil || text == "" {
		return t, nil
	}
	return time.Time{}, fmt.Errorf("compliance: %q is neither a date (2026-01-31) nor an RFC 3339 time", text)
}

func printJSONLines[T any](streams ctl.Streams, values []T) error {
	for _, value := range values {
		if err := json.NewEncoder(streams.Stdout).Encode(value); err != nil {
			return err
		}
	}
	return nil
}

type complianceSearch struct{ discoveryFlags }

// Run prints all matches.
func (c complianceSearch) Run(streams ctl.Streams) error {
	return c.runSignedIn(func(ctx context.Context, client *messaging.Client) error {
		query, err := c.buildQuery()
		if err != nil {
			return err
		}
		for record, err := range client.Compliance().SearchMessages(ctx, query) {
			if err == nil {
				err = json.NewEncoder(streams.Stdout).Encode(record)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

type complianceExport struct {
	discoveryFlags
	Out string `required:"" help:"ZIP archive to create. It is not encrypted." placeholder:"FILE"`
}

// Run writes the archive, and removes it after a failure.
func (c complianceExport) Run(streams ctl.Streams) error {
	return c.runSignedIn(func(ctx context.Context, client *messaging.Client) error {
		query, err := c.buildQuery()
		if err != nil {
			return err
		}
		file, err := os.OpenFile(c.Out, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return err
		}
		summary, err := client.Compliance().Export(ctx, query, file)
		if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
			return errors.Join(err, os.Remove(c.Out))
		}
		_, err = fmt.Fprintf(streams.Stdout, "messages: %d, records: %d, files: %d, incomplete files: %d\n", summary.Messages, summary.Records, summary.Files, summary.Incomplete)
		return err
	})
}

type complianceAlerts struct {
	officerFlags
	After string `help:"Print only the alerts after the one with this ID." placeholder:"ID"`
}

// Run prints the alerts, oldest first.
func (c complianceAlerts) Run(streams ctl.Streams) error {
	return c.runSignedIn(func(ctx context.Context, client *messaging.Client) error {
		alerts, err := client.Compliance().Alerts(ctx, c.After)
		return errors.Join(err, printJSONLines(streams, alerts))
	})
}

type complianceFeeds struct{ officerFlags }

// Run prints the feeds.
func (c complianceFeeds) Run(streams ctl.Streams) error {
	return c.runSignedIn(func(ctx context.Context, client *messaging.Client) error {
		feeds, err := client.Compliance().Feeds(ctx)
		if err != nil {
			return err
		}
		table := tabwriter.NewWriter(streams.Stdout, 0, 0, 2, ' ', 0)
		fmt.Fprintln(table, "FEED\tPENDING\tRENEWED")
		for _, f := range feeds {
			fmt.Fprintf(table, "%s\t%d\t%s\n", f.Name, f.Pending, ctl.FormatTime(f.Seen))
		}
		return table.Flush()
	})
}

type complianceRemoveFeed struct {
	officerFlags
	Feed string `arg:"" help:"Name of the feed, without archive/."`
}

// Run removes the feed.
func (c complianceRemoveFeed) Run() error {
	return c.runSignedIn(func(ctx context.Context, client *messaging.Client) error {
		return client.Compliance().RemoveFeed(ctx, c.Feed)
	})
}

type complianceArchive struct {
	officerFlags
	Feed   string `arg:"" help:"Name of the feed. A new one begins with the existing history."`
	Out    string `required:"" help:"Directory for the events and files. They are not encrypted." placeholder:"DIR"`
	Follow bool   `help:"Keep waiting for changes until interrupted."`
}

// Run copies the feed and prints the number of events.
func (c complianceArchive) Run(streams ctl.Streams) error {
	return c.runSignedIn(func(ctx context.Context, client *messaging.Client) error {
		events, err := archive.Copy(ctx, client.Compliance(), archive.Config{
			Feed: c.Feed, Dir: c.Out, Follow: c.Follow,
			Warn: func(err error) { fmt.Fprintln(streams.Stderr, "sotto:", err) },
		})
		if err == nil {
			_, err = fmt.Fprintf(streams.Stdout, "events: %d\n", events)
		}
		return err
	})
}
