package messagingctl

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/apiclient"
	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/kms/commands"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

type spaceCommands struct {
	List      spacesList      `cmd:"" default:"1" help:"List the spaces. Their titles are encrypted."`
	Members   spacesMembers   `cmd:"" help:"List the members of a space."`
	Archive   spacesArchive   `cmd:"" help:"Make a space read-only."`
	Unarchive spacesUnarchive `cmd:"" help:"Make an archived space writable."`
	Delete    spacesDelete    `cmd:"" help:"Delete a space with its messages and files. This cannot be undone."`
	Appoint   spacesAppoint   `cmd:"" help:"Make a member of a group its moderator."`
	Repair    spacesRepair    `cmd:"" help:"Align the members of a group with the KMS. No member is added."`
}

type (
	spacesList struct {
		Member []string `help:"Select the spaces of this email address or account ID. Repeatable." placeholder:"USER"`
		After  string   `help:"Continue after this space." placeholder:"ID"`
		Limit  int      `default:"200" help:"Number of spaces, up to 200."`
	}
	spaceArg struct {
		Space string `arg:"" help:"ID of the space."`
	}
	// groupArg names a group that is changed at the KMS too, which takes no order from the appliance.
	groupArg struct {
		spaceArg
		OpsSocket string `help:"Operator socket of the KMS (default: <data>/kms/ops.sock)." placeholder:"PATH"`
	}
	spacesMembers   struct{ spaceArg }
	spacesArchive   struct{ spaceArg }
	spacesUnarchive struct{ spaceArg }
	spacesDelete    struct {
		groupArg
		Yes bool `help:"Confirm the deletion."`
	}
	spacesRepair  struct{ groupArg }
	spacesAppoint struct {
		groupArg
		User string `arg:"" help:"Email address, account ID, or ID@DOMAIN."`
	}
)

func (a spaceArg) buildPath(suffix string) string {
	return "/spaces/" + url.PathEscape(a.Space) + suffix
}

func (a spaceArg) sendChange(c *client, method, suffix, done string) error {
	return c.Call(method, "/messaging"+a.buildPath(suffix), nil, nil, ctl.PrintLine(done))
}

// Run lists a page of spaces.
func (v spacesList) Run(c *client) (err error) {
	for i, user := range v.Member {
		if v.Member[i], err = resolveMessagingAccount(c, user); err != nil {
			return err
		}
	}
	query := url.Values{"members": {strings.Join(v.Member, ",")}, "after": {v.After}, "limit": {strconv.Itoa(v.Limit)}}
	return callMessaging(c, http.MethodGet, "/spaces?"+query.Encode(), nil, func(w io.Writer, page spaces.Summaries) {
		fmt.Fprintln(w, "ID\tKIND\tMODERATED\tARCHIVED\tMEMBERS\tLAST MESSAGE\tMODERATORS\tRETENTION")
		for _, s := range page.Spaces {
			fmt.Fprintf(w, "%s\t%s\t%t\t%t\t%d\t%s\t%s\t%s\n", s.ID, s.Kind, s.Moderated, s.Archived, s.Members, ctl.FormatTime(s.Updated),
				formatAccounts(s.Moderators), formatRetention(s.Retention))
		}
		if page.More {
			fmt.Fprintf(w, "more follow: repeat with --after %s\n", page.Spaces[len(page.Spaces)-1].ID)
		}
	})
}

func formatAccounts(accounts []string) string { return cmp.Or(strings.Join(accounts, ","), "-") }

// Run lists the members.
func (v spacesMembers) Run(c *client) error {
	return callMessaging(c, http.MethodGet, v.buildPath("/members"), nil, func(w io.Writer, space spaces.Details) {
		fmt.Fprintln(w, "ACCOUNT\tROLE")
		for _, m := range space.Members {
			if m.Acting {
				m.Role = "acting " + m.Role
			}
			fmt.Fprintf(w, "%s\t%s\n", m.Account, m.Role)
		}
	})
}

// Run archives the space.
func (v spacesArchive) Run(c *client) error {
	return v.sendChange(c, http.MethodPut, "/archive", "archived")
}

// Run unarchives the space.
func (v spacesUnarchive) Run(c *client) error {
	return v.sendChange(c, http.MethodDelete, "/archive", "unarchived")
}

// Run deletes the space at the appliance first, where a legal hold can refuse it.
func (v spacesDelete) Run(c *client) error {
	if !v.Yes {
		return fmt.Errorf("ctl: this permanently deletes the space %s with its messages and files; confirm with --yes", v.Space)
	}
	g, detachErr := v.fetchGroup(c)
	admin, err := c.ConnectAdmin()
	if err != nil {
		return err
	}
	admin.Timeout = time.Hour // a timeout would leave a long history half deleted
	if err := c.Request(admin, http.MethodDelete, c.buildPath(v.buildPath("")), nil, nil, ctl.PrintLine("deleted")); err != nil || g.Direct {
		return err
	}
	if detachErr == nil {
		detachErr = g.kms.Call(commands.DetachResource, commands.Detachment{Resource: g.resource}, &struct{}{})
	}
	if detachErr != nil {
		fmt.Fprintf(c.Stderr, "warning: %v\nto remove the space's webhooks, mail addresses and directory group, run at its KMS: sotto kms detach %s\n", detachErr, g.resource)
	}
	return nil
}

// group is the appliance's state of a group, and its resource at the KMS.
type group struct {
	spaces.Details
	kms      apiclient.KMS
	resource kmswire.URI
}

func (a groupArg) fetchGroup(c *client) (g group, err error) {
	if g.Details, err = fetchMessaging[spaces.Details](c, a.buildPath("/members")); err != nil {
		return g, err
	}
	if g.Direct {
		return g, errors.New("ctl: the members of a direct space cannot change")
	}
	_, dir, err := c.Locate()
	g.kms.Socket = cmp.Or(a.OpsSocket, datadir.KMSOpsSocket(datadir.KMS(dir)))
	g.resource, _ = kmswire.ParseURI("kms://" + g.Domain + "/resources/" + a.Space) // the appliance has validated both
	return g, err
}

// Run appoints the moderator at the KMS, and then at the appliance.
func (v spacesAppoint) Run(c *client) error {
	account, err := resolveMessagingAccount(c, v.User)
	if err != nil {
		return err
	}
	g, err := v.fetchGroup(c)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(g.Members, func(m spaces.Assignment) bool { return m.Account == account }) {
		return fmt.Errorf("ctl: %s is not a member of the space", v.User)
	}
	if err := g.kms.Call(commands.AppointModerator, commands.Appointment{Resource: g.resource, Account: account}, &struct{}{}); err != nil {
		return err
	}
	return v.sendChange(c, http.MethodPut, "/moderators/"+url.PathEscape(account), "appointed")
}

// Run passes the members at the KMS to the appliance.
func (v spacesRepair) Run(c *client) error {
	g, err := v.fetchGroup(c)
	if err != nil {
		return err
	}
	roster := spaces.Roster{Epoch: g.Epoch, Members: []spaces.Assignment{}}
	for query, more := (commands.MembersQuery{Resource: g.resource}), true; more; more = query.After != "" {
		var page commands.MembersPage
		if err := g.kms.Call(commands.ListMembers, query, &page); err != nil {
			return err
		}
		for _, m := range page.Members {
			roster.Members = append(roster.Members, spaces.Assignment{Account: m.Account, Role: string(m.Role), Acting: m.Acting})
		}
		query.After = page.Next
	}
	return callMessaging(c, http.MethodPost, v.buildPath("/repair"), roster, func(w io.Writer, r spaces.Repair) {
		fmt.Fprintf(w, "removed\t%s\nrole changed\t%s\nonly at the KMS\t%s\n", formatAccounts(r.Removed), formatAccounts(r.Changed), formatAccounts(r.Missing))
	})
}
