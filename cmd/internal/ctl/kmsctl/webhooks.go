package kmsctl

import (
	"fmt"
	"slices"
	"text/tabwriter"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	kmscommands "github.com/sotto-edge/sotto/kms/commands"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/wire"
)

type kmsWebhooks struct {
	List   kmsWebhooksList   `cmd:"" default:"withargs" help:"List the incoming webhooks and mail addresses of all spaces."`
	Remove kmsWebhooksRemove `cmd:"" help:"Delete an incoming webhook or a mail address. Its messages remain."`
}

type (
	kmsWebhooksList   struct{ Flags }
	kmsWebhooksRemove struct {
		Flags
		ID string `arg:"" help:"ID of the webhook."`
	}
)

func (f Flags) listSources(env Environment) ([]keyring.SourceEntry, error) {
	return kmscommands.FetchSources(func(name string, in, out any) error { return f.Call(env, name, in, out) })
}

// Run lists the webhooks.
func (c kmsWebhooksList) Run(env Environment) error {
	all, err := c.listSources(env)
	if err != nil {
		return err
	}
	w := tabwriter.NewWriter(env.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "ID\tSPACE\tOWNER\tPAUSED\tLAST USED\tNAME")
	for _, s := range all {
		if s.Mail {
			s.Name += " (mail)"
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%t\t%s\t%s\n", s.ID, s.Resource.ID, s.Owner, s.Paused, ctl.FormatTime(s.Used), s.Name)
	}
	return w.Flush()
}

// Run deletes the webhook.
func (c kmsWebhooksRemove) Run(env Environment) error {
	all, err := c.listSources(env)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(all, func(s keyring.SourceEntry) bool { return s.ID == c.ID })
	if i < 0 {
		return fmt.Errorf("kms: no webhook has the ID %q; see `sotto kms webhooks list`", c.ID)
	}
	return c.Call(env, kmscommands.RemoveSource, kmscommands.SourceRemoval{Resource: all[i].Resource, ID: c.ID}, &empty{})
}

type kmsDetach struct {
	Flags
	Resource wire.URI `arg:"" help:"Resource of the space: kms://DOMAIN/resources/ID."`
}

// Run detaches the resource.
func (c kmsDetach) Run(env Environment) error {
	return c.Call(env, kmscommands.DetachResource, kmscommands.Detachment{Resource: c.Resource}, &empty{})
}
