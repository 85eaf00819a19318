package main

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/sotto-edge/sotto/control/identity/wire"
)

type groupCommands struct {
	List    groupsList    `cmd:"" default:"withargs" help:"List groups."`
	Create  groupsCreate  `cmd:"" help:"Create a group and print its ID."`
	Delete  groupsDelete  `cmd:"" help:"Delete a group."`
	Members groupsMembers `cmd:"" help:"List the members of a group."`
	Add     groupsAdd     `cmd:"" help:"Add a user to a group."`
	Remove  groupsRemove  `cmd:"" help:"Remove a user from a group."`
}

type (
	groupArg struct {
		organisationFlag
		Group string `arg:"" help:"Group ID or name."`
	}

	groupsList   struct{ organisationFlag }
	groupsCreate struct {
		organisationFlag
		Name string `arg:"" help:"Name of the group."`
	}
	groupsDelete  struct{ groupArg }
	groupsMembers struct{ groupArg }
	groupsAdd     struct {
		groupArg
		userArg
	}
	groupsRemove struct {
		groupArg
		userArg
	}
)

// resolveGroupID returns the ID of the group that the argument names.
func (g groupArg) resolveGroupID(c *ctlCommand, env environment) (string, error) {
	service, err := c.identityClient(env)
	if err != nil {
		return "", err
	}
	var all wire.Groups
	if err := service.Get("/v1/groups"+g.query(), &all); err != nil {
		return "", err
	}
	for _, group := range all.Groups {
		if group.ID == g.Group || strings.EqualFold(group.Name, g.Group) {
			return url.PathEscape(group.ID), nil
		}
	}
	return "", fmt.Errorf("ctl: no group has the ID or name %q", g.Group)
}

// callGroup sends a request for a path below a group.
func (c *ctlCommand) callGroup(env environment, g groupArg, method, subpath string, out any, show func(io.Writer)) error {
	id, err := g.resolveGroupID(c, env)
	if err != nil {
		return err
	}
	return c.callIdentity(env, method, "/groups/"+id+subpath, nil, out, show)
}

// Run lists the groups.
func (v groupsList) Run(c *ctlCommand, env environment) error {
	var out wire.Groups
	return c.callIdentity(env, http.MethodGet, "/groups"+v.query(), nil, &out, func(w io.Writer) {
		fmt.Fprintln(w, "ID\tNAME\tMEMBERS")
		for _, g := range out.Groups {
			fmt.Fprintf(w, "%s\t%q\t%d\n", g.ID, g.Name, g.Members)
		}
	})
}

// Run creates a group.
func (v groupsCreate) Run(c *ctlCommand, env environment) error {
	var out wire.Group
	return c.callIdentity(env, http.MethodPost, "/groups"+v.query(), wire.NewGroup{Name: v.Name}, &out, func(w io.Writer) { fmt.Fprintln(w, out.ID) })
}

// Run deletes a group.
func (v groupsDelete) Run(c *ctlCommand, env environment) error {
	return c.callGroup(env, v.groupArg, http.MethodDelete, "", nil, printLine("deleted"))
}

// Run lists up to 500 members.
func (v groupsMembers) Run(c *ctlCommand, env environment) error {
	var out wire.Users
	return c.callGroup(env, v.groupArg, http.MethodGet, "/members?limit=500", &out, func(w io.Writer) {
		fmt.Fprintln(w, "ID\tEMAIL\tNAME")
		for _, u := range out.Users {
			fmt.Fprintf(w, "%s\t%s\t%q\n", u.ID, u.Email, u.Name)
		}
		if len(out.Users) == 500 {
			fmt.Fprintln(w, "(the list may be incomplete; the API pages through the rest)")
		}
	})
}

// Run adds a member.
func (v groupsAdd) Run(c *ctlCommand, env environment) error {
	id, err := v.resolveID(c, env)
	if err != nil {
		return err
	}
	return c.callGroup(env, v.groupArg, http.MethodPut, "/members/"+id, nil, printLine("added"))
}

// Run removes a member.
func (v groupsRemove) Run(c *ctlCommand, env environment) error {
	id, err := v.resolveID(c, env)
	if err != nil {
		return err
	}
	return c.callGroup(env, v.groupArg, http.MethodDelete, "/members/"+id, nil, printLine("removed"))
}
