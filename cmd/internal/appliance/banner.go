package appliance

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/daemon"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/sfu"
)

// maxCodeWait bounds how long a service that hangs can delay the next one, and the log.
const maxCodeWait = 15 * time.Second

// banner is what a node prints when it starts.
type banner struct {
	*Host
	instance dirlock.Instance
	cluster  *member.Member // nil on a single node

	// Unset on a witness-only node.
	node        *sfu.Node
	listener    netip.AddrPort
	ownerToken  string
	certificate string // a note, or empty
}

func (a *Appliance) newBanner() banner {
	b := banner{Host: a.Host, instance: a.describeInstance(), cluster: a.Cluster, ownerToken: a.ownerToken}
	if a.Meetings != nil {
		b.node, b.listener, b.certificate = a.Meetings.Node, a.HTTPS.getAddress(), a.ingress.DescribeCertificate(a.HTTPS.Certificate)
	}
	return b
}

// print prints the addresses that a new user needs, and at a terminal the owner token, if this start
// generated it.
func (b banner) print() {
	if b.node == nil {
		b.printWitness()
		return
	}
	if b.Settings.Log.Format == "json" {
		b.printJSON()
		return
	}
	fmt.Fprint(b.Options.Stdout, b.formatAddresses()+b.formatNotes())
	b.logServing()
}

// sequenceFirstStart orders the services that print a code by the use of their codes. It returns nil
// unless this is a first start whose banner they complete.
func (a *Appliance) sequenceFirstStart() (startServices func(context.Context)) {
	if a.ownerToken == "" || a.Services == nil || a.Settings.Log.Format == "json" {
		return nil
	}
	return a.Services.Sequence("identity", "kms")
}

// printAroundCodes prints the banner as one block with the codes of the services. They write those to
// the terminal themselves, so that this process never learns them.
func (b banner) printAroundCodes(startServices func(context.Context)) {
	releaseLog := b.logs.Hold()
	console := strings.Replace(b.instance.Admin, "//127.0.0.1:", "//localhost:", 1) + "/console/"
	fmt.Fprintf(b.Options.Stdout, "%s\n  Console      %s\n", b.formatAddresses(), console)
	b.logServing()
	b.Group.Go("banner", func(ctx context.Context) error {
		defer releaseLog()
		ctx, cancel := context.WithTimeout(ctx, maxCodeWait)
		defer cancel()
		startServices(ctx)
		fmt.Fprint(b.Options.Stdout, b.formatNotes())
		return nil
	})
}

func (b banner) formatAddresses() string {
	var text strings.Builder
	fmt.Fprintf(&text, "\n  Sotto %s\n\n", b.Options.Version)
	fmt.Fprintf(&text, "  Meetings     %s\n", b.instance.URL)
	for _, u := range b.remoteURLs() {
		fmt.Fprintf(&text, "               %s\n", u)
	}
	if file := datadir.OwnerToken(b.DataDir); b.ownerToken == "" || !daemon.MayShowSecrets(b.Options.Stdout) {
		fmt.Fprintf(&text, "  Owner token  in %s\n", file)
	} else {
		fmt.Fprintf(&text, "  Owner token  %s\n               printed only once; it is kept in %s\n", b.ownerToken, file)
	}
	if b.Settings.Server.LoopbackTrusted() {
		fmt.Fprintf(&text, "               required to create a meeting from another machine\n")
	} else {
		fmt.Fprintf(&text, "               required to create a meeting, also from this machine\n")
	}
	fmt.Fprintf(&text, "  Admin        %s, token in %s\n", b.instance.Admin, datadir.AdminToken(b.DataDir))
	fmt.Fprintf(&text, "  Media        UDP port %d\n", b.node.LocalAddr().Port())
	if b.cluster != nil {
		fmt.Fprintf(&text, "  Cluster      %s\n", b.cluster.Describe())
	}
	fmt.Fprintf(&text, "  Data         %s\n", b.DataDir)
	return text.String()
}

func (b banner) formatNotes() string {
	var text strings.Builder
	if b.Settings.Server.LoopbackTrusted() {
		fmt.Fprintf(&text, "\n  Requests from this machine need no token. Behind a reverse proxy on this machine,\n")
		if b.Settings.Server.TrustLoopback {
			fmt.Fprintf(&text, "  anyone could create meetings: remove server.trust_loopback and set server.url.\n")
		} else {
			fmt.Fprintf(&text, "  anyone could create meetings: set server.url to the public address.\n")
		}
	}
	text.WriteString(b.certificate)
	fmt.Fprintf(&text, "  Run `%s doctor` to check this machine. Press Ctrl-C to stop.\n\n", b.Options.Edition)
	return text.String()
}

// printJSON prints the facts of the banner that the log does not have.
func (b banner) printJSON() {
	file := datadir.OwnerToken(b.DataDir)
	if b.ownerToken != "" {
		daemon.PrintJSON(b.Options.Stdout, "owner token created", "file", file)
	}
	daemon.PrintJSON(b.Options.Stdout, "data directory", "data", b.DataDir, "owner_token_file", file,
		"admin_token_file", datadir.AdminToken(b.DataDir), "loopback_trusted", b.Settings.Server.LoopbackTrusted())
	b.logServing()
}

func (b banner) logServing() {
	b.Log.Info("serving", "version", b.Options.Version, "url", b.instance.URL, "admin", b.instance.Admin, "media", b.instance.Media)
}

// remoteURLs returns up to three URLs for other machines, unless the configuration fixes the address.
func (b banner) remoteURLs() []string {
	listener := b.listener
	if b.Settings.Server.URL != "" || !listener.Addr().IsUnspecified() {
		return nil
	}
	var out []string
	for _, c := range b.node.Candidates() {
		if addr := c.Addr.Addr(); !addr.IsLoopback() && !c.TCP && len(out) < 3 {
			out = append(out, "https://"+netip.AddrPortFrom(addr, listener.Port()).String())
		}
	}
	return out
}

func (b banner) printWitness() {
	var text strings.Builder
	fmt.Fprintf(&text, "\n  Sotto %s, witness only: this node serves no meetings\n\n", b.Options.Version)
	fmt.Fprintf(&text, "  Cluster      %s\n", b.cluster.Describe())
	fmt.Fprintf(&text, "  Admin        %s, token in %s\n", b.instance.Admin, datadir.AdminToken(b.DataDir))
	fmt.Fprintf(&text, "  Data         %s\n\n", b.DataDir)
	fmt.Fprintf(&text, "  Run `%s doctor` to check this machine. Press Ctrl-C to stop.\n\n", b.Options.Edition)
	if b.Settings.Log.Format != "json" {
		fmt.Fprint(b.Options.Stdout, text.String())
	}
	b.Log.Info("serving", "version", b.Options.Version, "admin", b.instance.Admin, "witness_only", true)
}
