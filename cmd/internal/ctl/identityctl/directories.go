package identityctl

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/identity/wire"
)

type directoryCommands struct {
	List        directoriesList   `cmd:"" default:"withargs" help:"List directories and their status."`
	Add         directoriesAdd    `cmd:"" help:"Add a directory. For SCIM, print its bearer token."`
	Set         directoriesSet    `cmd:"" help:"Change a directory. Settings without a flag are kept."`
	Show        directoriesShow   `cmd:"" help:"Show a directory's settings and its last synchronization."`
	Test        directoriesTest   `cmd:"" help:"Test the connection to an LDAP directory, step by step."`
	Sync        directoriesSync   `cmd:"" help:"Synchronize an LDAP directory now."`
	RotateToken directoriesToken  `cmd:"" help:"Replace the bearer token of a SCIM directory."`
	Detach      directoriesDetach `cmd:"" help:"Make a directory forget an account, so that another entry can adopt it."`
	Delete      directoriesDelete `cmd:"" help:"Delete a directory. Its accounts and groups stay."`
}

// directoryFlags are the settings of a directory. A nil field is left unchanged.
type directoryFlags struct {
	Paused        *bool   `negatable:"" help:"Stop scheduled LDAP synchronization, or refuse SCIM requests."`
	SSOProvider   *string `name:"sso-provider" placeholder:"ID" help:"Single sign-on provider through which the directory's users sign in."`
	LinkBy        *string `placeholder:"ATTRIBUTE" help:"Attribute that the provider's claim must match at the first sign-in: externalId (default) or userName."`
	AdoptExisting *bool   `negatable:"" help:"Take over existing accounts with the same email address, and groups with the same name."`

	URL               *string        `name:"ldap-url" group:"LDAP" placeholder:"URL" help:"ldaps://HOST, or ldap://HOST for StartTLS."`
	Plaintext         *bool          `group:"LDAP" negatable:"" help:"Do not use StartTLS. The password is sent unencrypted."`
	CAFile            *string        `name:"ca-file" group:"LDAP" placeholder:"FILE" help:"CA certificates (PEM) of the server (default: the system's)."`
	BindDN            *string        `name:"bind-dn" group:"LDAP" placeholder:"DN" help:"User that reads the directory (default: anonymous)."`
	BindPasswordFile  *string        `group:"LDAP" placeholder:"FILE" help:"File with that user's password."`
	BaseDN            *string        `name:"base-dn" group:"LDAP" placeholder:"DN" help:"Subtree with the users."`
	UserFilter        *string        `group:"LDAP" placeholder:"FILTER" help:"Selects the users (default: all people)."`
	GroupBaseDN       *string        `name:"group-base-dn" group:"LDAP" placeholder:"DN" help:"Subtree with the groups (default: --base-dn)."`
	GroupFilter       *string        `group:"LDAP" placeholder:"FILTER" help:"Selects the groups (default: all)."`
	SkipGroups        *bool          `group:"LDAP" negatable:"" help:"Synchronize users only."`
	IDAttribute       *string        `name:"id-attribute" group:"LDAP" placeholder:"NAME" help:"Permanent identifier of an entry (default: entryUUID or objectGUID)."`
	UserNameAttribute *string        `group:"LDAP" placeholder:"NAME" help:"User name (default: uid or userPrincipalName)."`
	EmailAttribute    *string        `group:"LDAP" placeholder:"NAME" help:"Email address (default: mail)."`
	NameAttribute     *string        `group:"LDAP" placeholder:"NAME" help:"Display name (default: displayName, or cn)."`
	Interval          *time.Duration `group:"LDAP" help:"Time between synchronizations (default: 1m)."`
	MaxRemovalPercent *int           `group:"LDAP" placeholder:"10" help:"Share of the users or groups that may disappear in one synchronization."`
}

type (
	directoryArg struct {
		organisationFlag
		Directory string `arg:"" help:"Directory ID or name."`
	}

	directoriesList struct{ organisationFlag }
	directoriesAdd  struct {
		organisationFlag
		Type         string `arg:"" enum:"scim,ldap,csv" help:"scim, ldap or csv."`
		Name         string `arg:"" help:"Name of the directory."`
		ViaAppliance bool   `help:"Accept SCIM requests through the appliance, with a restricted token."`
		directoryFlags
	}
	directoriesSet struct {
		directoryArg
		Name *string `help:"New name."`
		directoryFlags
	}
	directoriesShow struct{ directoryArg }
	directoriesTest struct{ directoryArg }
	directoriesSync struct {
		directoryArg
		DryRun        bool `help:"Show what would change, and change nothing."`
		AllowRemovals int  `placeholder:"N" help:"Confirm the removals that blocked a synchronization."`
	}
	directoriesToken  struct{ directoryArg }
	directoriesDelete struct{ directoryArg }
	directoriesDetach struct {
		directoryArg
		userArg
	}
)

// assignFileIfSet reads the file that a flag names. An empty name clears the field.
func assignFileIfSet(field, name *string) error {
	if name == nil || *name == "" {
		assignIfSet(field, name)
		return nil
	}
	content, err := os.ReadFile(*name)
	*field = strings.TrimRight(strings.TrimPrefix(string(content), "\ufeff"), "\r\n")
	return err
}

func (f directoryFlags) applyTo(s *wire.DirectorySettings) error {
	assignIfSet(&s.Paused, f.Paused)
	assignIfSet(&s.SSOProvider, f.SSOProvider)
	assignIfSet(&s.LinkBy, f.LinkBy)
	assignIfSet(&s.AdoptExisting, f.AdoptExisting)
	var l wire.LDAPSettings
	assignIfSet(&l, s.LDAP)
	for field, flag := range map[*string]*string{
		&l.URL: f.URL, &l.BindDN: f.BindDN, &l.BaseDN: f.BaseDN, &l.UserFilter: f.UserFilter, &l.GroupBaseDN: f.GroupBaseDN, &l.GroupFilter: f.GroupFilter,
		&l.IDAttribute: f.IDAttribute, &l.UserNameAttribute: f.UserNameAttribute, &l.EmailAttribute: f.EmailAttribute, &l.NameAttribute: f.NameAttribute,
	} {
		assignIfSet(field, flag)
	}
	assignIfSet(&l.Plaintext, f.Plaintext)
	assignIfSet(&l.SkipGroups, f.SkipGroups)
	assignIfSet(&l.MaxRemovalPercent, f.MaxRemovalPercent)
	if f.Interval != nil {
		if *f.Interval < 5*time.Second || *f.Interval > 24*time.Hour {
			return errors.New("ctl: --interval must be between 5s and 24h")
		}
		l.IntervalSeconds = int(f.Interval.Seconds())
	}
	if f.MaxRemovalPercent != nil && (l.MaxRemovalPercent < 1 || l.MaxRemovalPercent > 100) {
		return errors.New("ctl: --max-removal-percent must be between 1 and 100")
	}
	err := errors.Join(assignFileIfSet(&l.CACertificates, f.CAFile), assignFileIfSet(&l.BindPassword, f.BindPasswordFile))
	if s.Type == wire.DirectoryLDAP || l != (wire.LDAPSettings{}) {
		s.LDAP = &l
	}
	return err
}

// find returns the directory that the argument names.
func (d directoryArg) find(c *Client) (wire.DirectoryConnection, error) {
	var all wire.DirectoryConnections
	if err := c.queryIdentity(http.MethodGet, "/directories"+d.query(), nil, &all); err != nil {
		return wire.DirectoryConnection{}, err
	}
	for _, found := range all.Directories {
		if found.ID == d.Directory || strings.EqualFold(found.Name, d.Directory) {
			return found, nil
		}
	}
	return wire.DirectoryConnection{}, fmt.Errorf("ctl: no directory has the ID or name %q", d.Directory)
}

// queryIdentity is callIdentity without output. out may be nil.
func (c *Client) queryIdentity(method, path string, body, out any) error {
	service, err := c.Connect()
	if err != nil {
		return err
	}
	response, err := service.Do(method, "/v1"+path, body)
	if err != nil || out == nil {
		return err
	}
	return json.Unmarshal(response, out)
}

// printResult prints a decoded response, for commands whose exit status depends on it.
func (c *Client) printResult(result any, show func(io.Writer)) error {
	if c.JSON {
		return json.NewEncoder(c.Stdout).Encode(result)
	}
	table := tabwriter.NewWriter(c.Stdout, 0, 0, 2, ' ', 0)
	show(table)
	return table.Flush()
}

// call sends a request for a path below the directory.
func (d directoryArg) call(c *Client, method, subpath string, out any, show func(io.Writer)) error {
	found, err := d.find(c)
	if err != nil {
		return err
	}
	return c.callIdentity(method, "/directories/"+found.ID+subpath, nil, out, show)
}

func describeDirectoryStatus(d wire.DirectoryConnection) string {
	status := "-"
	if d.TokenEnded != "" {
		status = "STOPPED: replace the token (" + d.TokenEnded + ")"
	} else if d.Running {
		status = "running"
	} else if d.LastSync != nil {
		status = fmt.Sprintf("%s, %d problems", d.LastSync.Outcome, d.LastSync.ProblemCount)
	}
	if d.Paused {
		status = strings.TrimSuffix("paused, "+status, ", -")
	}
	return status
}

func showDirectory(d *wire.DirectoryConnection) func(io.Writer) {
	return func(w io.Writer) {
		fmt.Fprintf(w, "id\t%s\nname\t%q\ntype\t%s\nstatus\t%s\nlast success\t%s\nusers\t%d\ngroups\t%d\n", d.ID, d.Name, d.Type, describeDirectoryStatus(*d), ctl.FormatTime(d.LastSuccess), d.Users, d.Groups)
		fmt.Fprintf(w, "sso provider\t%s\nlink by\t%s\nadopt existing\t%t\n", cmp.Or(d.SSOProvider, "-"), d.LinkBy, d.AdoptExisting)
		if l := d.LDAP; l != nil {
			fmt.Fprintf(w, "url\t%s\nbind dn\t%s\nbase dn\t%s\nuser filter\t%s\ngroup filter\t%s\ninterval\t%ds\nnext sync\t%s\n",
				l.URL, cmp.Or(l.BindDN, "anonymous"), l.BaseDN, cmp.Or(l.UserFilter, "default"), cmp.Or(l.GroupFilter, "default"), l.IntervalSeconds, ctl.FormatTime(d.NextSync))
		}
		if d.Type == wire.DirectorySCIM && d.ViaAppliance {
			fmt.Fprintln(w, "base url\t/scim/v2 on the appliance's HTTPS port")
		} else if d.Type == wire.DirectorySCIM {
			fmt.Fprintln(w, "base url\t/scim/v2 on the identity service's own listener (identity.listen)")
		}
		if d.Token != "" {
			fmt.Fprintf(w, "token\t%s\n", d.Token)
		}
		if d.LastSync != nil {
			fmt.Fprintln(w)
			showSyncReport(w, d.LastSync)
		}
	}
}

func showSyncReport(w io.Writer, r *wire.SyncReport) {
	fmt.Fprintf(w, "outcome\t%s\nfinished\t%s, after %s\n", r.Outcome, ctl.FormatTime(r.Finished), r.Finished.Sub(r.Started).Round(time.Millisecond))
	if r.Error != "" {
		fmt.Fprintf(w, "error\t%s\nhint\t%s\n", r.Error, cmp.Or(r.Hint, "-"))
	}
	showProvisioningReport(w, r.ProvisioningReport)
}

func showProvisioningReport(w io.Writer, r wire.ProvisioningReport) {
	fmt.Fprintf(w, "users\t%d read, %d created, %d updated, %d disabled, %d enabled\n", r.Users, r.Created, r.Updated, r.Disabled, r.Enabled)
	fmt.Fprintf(w, "groups\t%d created, %d updated, %d members added, %d removed\n", r.GroupsCreated, r.GroupsUpdated, r.MembershipsAdded, r.MembershipsRemoved)
	for _, change := range r.Changes {
		if change.Roles != "" {
			change.Subject += " (roles: " + change.Roles + ")"
		}
		fmt.Fprintf(w, "%s\t%s\n", change.Action, change.Subject)
	}
	if more := r.Created + r.Updated + r.Disabled + r.Enabled + r.GroupsCreated + r.GroupsUpdated - len(r.Changes); more > 0 {
		fmt.Fprintf(w, "...\t%d more changes\n", more)
	}
	for _, p := range r.Problems {
		label := "problem"
		if p.Row > 0 {
			label = fmt.Sprintf("line %d", p.Row)
		}
		fmt.Fprintf(w, "%s\t%s\n", label, strings.TrimPrefix(p.Subject+": "+p.Message, ": "))
	}
	if more := r.ProblemCount - len(r.Problems); more > 0 {
		fmt.Fprintf(w, "...\t%d more problems\n", more)
	}
}

// Run lists the directories.
func (v directoriesList) Run(c *Client) error {
	var out wire.DirectoryConnections
	return c.callIdentity(http.MethodGet, "/directories"+v.query(), nil, &out, func(w io.Writer) {
		fmt.Fprintln(w, "ID\tNAME\tTYPE\tUSERS\tGROUPS\tLAST SUCCESS\tSTATUS")
		for _, d := range out.Directories {
			fmt.Fprintf(w, "%s\t%q\t%s\t%d\t%d\t%s\t%s\n", d.ID, d.Name, d.Type, d.Users, d.Groups, ctl.FormatTime(d.LastSuccess), describeDirectoryStatus(d))
		}
	})
}

// Run adds a directory.
func (v directoriesAdd) Run(c *Client) error {
	settings := wire.DirectorySettings{Name: v.Name, Type: v.Type, ViaAppliance: v.ViaAppliance}
	if err := v.applyTo(&settings); err != nil {
		return err
	}
	var out wire.DirectoryConnection
	return c.callIdentity(http.MethodPost, "/directories"+v.query(), settings, &out, showDirectory(&out))
}

// Run changes a directory.
func (v directoriesSet) Run(c *Client) error {
	found, err := v.find(c)
	if err != nil {
		return err
	}
	assignIfSet(&found.Name, v.Name)
	if err := v.applyTo(&found.DirectorySettings); err != nil {
		return err
	}
	var out wire.DirectoryConnection
	return c.callIdentity(http.MethodPut, "/directories/"+found.ID, found.DirectorySettings, &out, func(w io.Writer) {
		out.LastSync = nil // it describes the old settings
		showDirectory(&out)(w)
	})
}

// Run shows a directory.
func (v directoriesShow) Run(c *Client) error {
	var out wire.DirectoryConnection
	return v.call(c, http.MethodGet, "", &out, showDirectory(&out))
}

// Run tests the connection, and fails if a step fails.
func (v directoriesTest) Run(c *Client) error {
	var out wire.DirectoryTest
	d, err := v.find(c)
	if err == nil {
		err = c.queryIdentity(http.MethodPost, "/directories/"+d.ID+"/test", nil, &out)
	}
	if err != nil {
		return err
	}
	err = c.printResult(out, func(w io.Writer) {
		for _, step := range out.Steps {
			fmt.Fprintf(w, "%s\t%s\t%s\n", step.Status, step.Step, step.Detail)
			if step.Hint != "" {
				fmt.Fprintf(w, "\t\t%s\n", step.Hint)
			}
		}
	})
	if err == nil && !out.OK {
		err = errors.New("ctl: the connection test failed")
	}
	return err
}

// Run synchronizes a directory and waits for the result. It fails unless the run succeeded.
func (v directoriesSync) Run(c *Client) error {
	d, err := v.find(c)
	if err != nil {
		return err
	}
	path := "/directories/" + d.ID
	var status wire.DirectoryConnection
	err = c.queryIdentity(http.MethodPost, path+"/sync", wire.SyncRequest{DryRun: v.DryRun, AllowRemovals: v.AllowRemovals}, &status)
	for err == nil && status.Running {
		time.Sleep(500 * time.Millisecond)
		status = wire.DirectoryConnection{}
		err = c.queryIdentity(http.MethodGet, path, nil, &status)
	}
	if err != nil {
		return err
	}
	report, previous := status.LastSync, d.LastSync
	if v.DryRun {
		report, previous = status.LastDryRun, d.LastDryRun
	}
	if report == nil || previous != nil && report.Started.Equal(previous.Started) {
		return errors.New("ctl: the synchronization was interrupted; try again")
	}
	if err := c.printResult(report, func(w io.Writer) { showSyncReport(w, report) }); err != nil || report.Outcome == wire.SyncSucceeded {
		return err
	}
	if report.Outcome == wire.SyncBlocked {
		return fmt.Errorf("ctl: the synchronization is blocked; --allow-removals %d confirms the removals", report.Removals)
	}
	return errors.New("ctl: the synchronization failed")
}

// Run replaces the token.
func (v directoriesToken) Run(c *Client) error {
	var out wire.DirectoryConnection
	return v.call(c, http.MethodPost, "/token", &out, func(w io.Writer) { fmt.Fprintln(w, out.Token) })
}

// Run detaches an account.
func (v directoriesDetach) Run(c *Client) error {
	id, err := v.resolveID(c)
	if err != nil {
		return err
	}
	return v.call(c, http.MethodDelete, "/users/"+id, nil, ctl.PrintLine("detached"))
}

// Run deletes a directory.
func (v directoriesDelete) Run(c *Client) error {
	return v.call(c, http.MethodDelete, "", nil, ctl.PrintLine("deleted"))
}
