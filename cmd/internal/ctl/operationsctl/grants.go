package operationsctl

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"text/tabwriter"

	"github.com/sotto-edge/sotto/cmd/internal/apiclient"
	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/internal/auth/grant"
)

// Grants is `ctl grants` of a program without accounts, where the appliance stores them all.
type Grants struct {
	List   grantsList   `cmd:"" default:"withargs" help:"List grants, newest first."`
	Revoke grantsRevoke `cmd:"" help:"Revoke a grant and all that derive from it."`
}

type (
	grantsList struct {
		Kind string `help:"Only this kind, such as opener-token, admin-token or host-token."`
	}
	grantsRevoke struct {
		ID string `arg:"" help:"ID of the grant."`
	}
)

// Run lists the grants.
func (v grantsList) Run(c *ctl.Client) error {
	if err := grant.CheckKind(v.Kind); err != nil {
		return err
	}
	all, err := FetchGrants(c.ConnectAdmin, "/admin/v1/grants?kind="+url.QueryEscape(v.Kind)+"&limit=1000&cursor")
	if err != nil {
		return err
	}
	return PrintGrants(c, all, func(string) string { return "" })
}

// Run revokes a grant.
func (v grantsRevoke) Run(c *ctl.Client) error {
	return c.Call(http.MethodDelete, "/grants/"+url.PathEscape(v.ID), nil, nil, ctl.PrintLine("revoked"))
}

// FetchGrants returns all pages of a list. path ends with the name of the cursor's parameter.
func FetchGrants(connect func() (*apiclient.Client, error), path string) (all []grant.Grant, err error) {
	service, err := connect()
	for cursor := ""; err == nil; {
		var page grant.GrantPage
		err = service.Get(path+"="+url.QueryEscape(cursor), &page)
		if all, cursor = append(all, page.Grants...), page.Next; cursor == "" {
			break
		}
	}
	return all, err
}

// PrintGrants prints a table, or JSON. findName returns the name of an account, or "".
func PrintGrants(c *ctl.Client, all []grant.Grant, findName func(account string) string) error {
	if c.JSON {
		return json.NewEncoder(c.Stdout).Encode(grant.GrantPage{Grants: append([]grant.Grant{}, all...)})
	}
	table := tabwriter.NewWriter(c.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "ID\tKIND\tISSUER\tSUBJECT\tSCOPE\tEXPIRES\tSTATE\tISSUER NAME\tSUBJECT NAME")
	for _, g := range all {
		fmt.Fprintf(table, "%s\t%s\t%s\t%q\t%s\t%s\t%s\t%s\t%s\n", g.ID, g.Kind, cmp.Or(g.Issuer.Account, g.Issuer.Parent, g.Issuer.Name, "-"), g.Subject,
			cmp.Or(g.Scope, "-"), ctl.FormatTime(g.ExpiresAt), cmp.Or(string(g.Ended), "valid"),
			quoteName(cmp.Or(findName(g.Issuer.Account), g.Issuer.Name)), quoteName(findName(g.Subject)))
	}
	return table.Flush()
}

func quoteName(name string) string {
	if name == "" {
		return "-"
	}
	return strconv.Quote(name)
}
