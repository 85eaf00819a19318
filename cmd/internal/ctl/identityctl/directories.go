package identityctl

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/directoryflags"
	"github.com/sotto-edge/sotto/feature/identity/optional"
	"github.com/sotto-edge/sotto/internal/auth/grant"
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
		directoryflags.Flags
	}
	directoriesSet struct {
		directoryArg
		Name *string `help:"New name."`
		directoryflags.Flags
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

func applyDirectoryFlags(c *Client, organisation organisationFlag, flags directoryflags.Flags, s *wire.DirectorySettings) error {
	if name := flags.SSOProvider; name != nil && *name != "" {
		provider, err := providerArg{organisation, *name}.fetchProvider(c)
		if err != nil {
			return err
		}
		flags.SSOProvider = &provider.ID
	}
	return flags.ApplyTo(s)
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
	if grant.Cause(d.TokenEnded).IsLossOfIssuer() {
		status = "ONLY DISABLES USERS: replace the token (" + d.TokenEnded + ")"
	} else if d.TokenEnded != "" {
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
				strings.TrimSpace(l.URL+" "+optional.Get(l.FallbackURLs)), cmp.Or(l.BindDN, "anonymous"), l.BaseDN, cmp.Or(l.UserFilter, "default"), cmp.Or(l.GroupFilter, "default"), l.IntervalSeconds, ctl.FormatTime(d.NextSync))
			fmt.Fprintf(w, "id attribute\t%s\npins\t%s\nown ca\t%t\nclient certificate\t%t\npassword sign-in\t%t\n",
				cmp.Or(l.IDAttribute, "default"), cmp.Or(optional.Get(l.PinnedCertificates), "-"), l.CACertificates != "", optional.Get(l.ClientCertificate) != "", optional.Get(l.PasswordSignIn))
			printConfirmationCode(w, d.ConfirmationCode)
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
		if change.Name != "" {
			change.Subject += fmt.Sprintf(" %q", change.Name)
		}
		if change.RevokesCode {
			change.Subject += "; the unused password code ends"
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
	if err := applyDirectoryFlags(c, v.organisationFlag, v.Flags, &settings); err != nil {
		return err
	}
	var out wire.DirectoryConnection
	return c.callIdentity(http.MethodPost, "/directories"+v.query(), settings, &out, showDirectory(&out))
}

// Run changes a directory.
func (v directoriesSet) Run(c *Client) error {
	listed, err := v.find(c)
	if err != nil {
		return err
	}
	var found wire.DirectoryConnection
	if err := c.queryIdentity(http.MethodGet, "/directories/"+listed.ID, nil, &found); err != nil { // with its version
		return err
	}
	assignIfSet(&found.Name, v.Name)
	if err := applyDirectoryFlags(c, v.organisationFlag, v.Flags, &found.DirectorySettings); err != nil {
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
		printConfirmationCheck(w, c.Client, d.ConfirmationCode, d.ConfirmationBasis)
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
