package main

import (
	"fmt"
	"text/tabwriter"

	"github.com/sotto-edge/sotto/feature/messaging/content/dlp"
	"github.com/sotto-edge/sotto/internal/format/textfile"
)

type contentDLP struct {
	List   dlpList   `cmd:"" help:"List the DLP providers, except those that were added in the console."`
	Set    dlpSet    `cmd:"" help:"Add a DLP provider or replace its settings, and print its signing secret."`
	Remove dlpRemove `cmd:"" help:"Remove a DLP provider. Its pending checks are discarded."`
}

type dlpFlags struct {
	location
	Dir string `help:"Directory of a content process that runs apart from the appliance." placeholder:"DIR"`
}

type dlpList struct{ dlpFlags }

// Run prints the providers without their secrets.
func (c dlpList) Run(env environment) error {
	dir, _, err := findContentDir(env, c.location, c.Dir)
	if err != nil {
		return err
	}
	providers, err := dlp.LoadProviders(dir)
	if err != nil {
		return err
	}
	table := tabwriter.NewWriter(env.Out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "NAME\tURL\tMAY DELETE\tFILE BYTES")
	for _, p := range providers {
		fmt.Fprintf(table, "%s\t%s\t%t\t%d\n", p.Name, p.URL, p.MayDelete, p.FileBytes)
	}
	return table.Flush()
}

type dlpSet struct {
	dlpFlags
	Name      string `arg:"" help:"Name of the provider in alerts."`
	URL       string `arg:"" help:"URL that receives the plaintext of every message."`
	MayDelete bool   `help:"Let its verdicts delete messages. Otherwise they only flag them."`
	History   bool   `help:"Have a new provider check the existing messages too."`
	FileBytes int64  `default:"10485760" help:"Total size of the file contents in one request, at most 32 MiB." placeholder:"BYTES"`
	Roots     string `type:"existingfile" help:"CA certificates (PEM) trusted for the provider (default: the system's)." placeholder:"FILE"`
	NewSecret bool   `help:"Replace the signing secret of an existing provider."`
}

// Run stores the provider.
func (c dlpSet) Run(env environment) error {
	dir, _, err := findContentDir(env, c.location, c.Dir)
	if err != nil {
		return err
	}
	provider := dlp.Provider{Name: c.Name, URL: c.URL, MayDelete: c.MayDelete, History: c.History, FileBytes: c.FileBytes}
	if c.Roots != "" {
		roots, err := textfile.Read(c.Roots)
		if err != nil {
			return err
		}
		provider.Roots = string(roots)
	}
	secret, err := dlp.SetProvider(dir, provider, c.NewSecret)
	if err == nil {
		_, err = fmt.Fprintln(env.Out, secret)
	}
	return err
}

type dlpRemove struct {
	dlpFlags
	Name string `arg:"" help:"Name of the provider."`
}

// Run removes the provider.
func (c dlpRemove) Run(env environment) error {
	dir, _, err := findContentDir(env, c.location, c.Dir)
	if err != nil {
		return err
	}
	return dlp.RemoveProvider(dir, c.Name)
}
