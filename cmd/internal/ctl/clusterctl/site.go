package clusterctl

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/cluster/site"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Site is `sotto ctl site`.
type Site struct {
	Promote sitePromote `cmd:"" help:"Make this site's PostgreSQL replica the primary, and remove the nodes of the lost site. Stop the remaining nodes, and run it on each."`
}

type sitePromote struct {
	Replica string   `required:"" placeholder:"HOST" help:"Host of store.database that becomes the primary."`
	Lost    []string `placeholder:"NODE" help:"Nodes of the lost site. They must join again when they return."`
	Yes     bool     `help:"Promote, and accept the loss of the writes that the replica lacks. Without it, only check."`
}

// Repair prepares the data of features for clients that have seen lost writes. The zero value does nothing.
type Repair struct {
	Do      func(*store.Tx) error
	Domains []*store.Domain
}

// Run promotes the site.
func (p sitePromote) Run(c *ctl.Client, repair Repair) error {
	cfg, dir, err := c.Locate()
	if err != nil {
		return err
	} else if c.URL != "" {
		return errors.New("--url does not apply: run this command on a node")
	}
	r, err := member.Setup{Config: cfg, DataDir: dir}.PromoteSite(context.Background(), site.Request{
		Replica: p.Replica, Lost: p.Lost, Apply: p.Yes, Repair: repair.Do, Domains: repair.Domains,
	})
	if err != nil {
		return err
	} else if c.JSON {
		err = json.NewEncoder(c.Stdout).Encode(r)
	} else {
		p.printReport(c.Stdout, r)
	}
	if len(r.Obstacles) > 0 {
		return errors.New("site not promoted:\n  " + strings.Join(r.Obstacles, "\n  "))
	}
	return err
}

func (p sitePromote) printReport(w io.Writer, r site.Report) {
	until := "an unknown time"
	if r.LastCommit != nil {
		until = fmt.Sprintf("%s (%s ago)", r.LastCommit.UTC().Format(time.RFC3339), time.Since(*r.LastCommit).Round(time.Second))
	}
	fmt.Fprintf(w, "%s has the other site's writes until %s.\n", r.Replica, until)
	fmt.Fprintln(w, "A promotion loses any later ones: messages, files, keys, accounts and audit records.\nRepeat later revocations, removals, password changes, deletions and legal holds.")
	for _, warning := range r.Warnings {
		fmt.Fprintln(w, "Warning:", warning)
	}
	switch {
	case len(r.Obstacles) > 0:
	case !p.Yes:
		fmt.Fprintln(w, "Nothing was changed. Make sure that the other site cannot serve clients, and repeat with --yes.")
	case r.Repeated:
		fmt.Fprintf(w, "%s is already the primary (promotion %d). This node can serve.\n", r.Replica, r.Promotion)
	default:
		fmt.Fprintf(w, "Promoted %s (promotion %d). Run this command on the other remaining nodes, and start them all.\n", r.Replica, r.Promotion)
	}
}
