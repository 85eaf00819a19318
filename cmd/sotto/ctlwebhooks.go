package main

import (
	"fmt"
	"io"
	"net/http"
	"net/url"

	"github.com/sotto-edge/sotto/control/admin"
)

type webhookCommands struct {
	List   webhookList   `cmd:"" default:"1" help:"List the receivers with their queues."`
	Enable webhookEnable `cmd:"" help:"Resume delivery to a disabled or paused receiver."`
}

type (
	webhookList   struct{}
	webhookEnable struct {
		Name string `arg:"" help:"Name of the receiver."`
	}
)

// Run lists the receivers.
func (webhookList) Run(c *ctlCommand, env environment) error {
	var list admin.WebhookList
	return c.call(env, http.MethodGet, "/webhooks", nil, &list, func(w io.Writer) {
		fmt.Fprintln(w, "NAME\tHOST\tSTATE\tQUEUED\tLAST ERROR")
		for _, e := range list.Webhooks {
			state := "enabled"
			if e.Disabled {
				state = "disabled"
			}
			fmt.Fprintf(w, "%s\t%s\t%s\t%d\t%s\n", e.Name, e.Host, state, e.Queued, e.LastError)
		}
	})
}

// Run enables a receiver.
func (v webhookEnable) Run(c *ctlCommand, env environment) error {
	return c.call(env, http.MethodPost, "/webhooks/"+url.PathEscape(v.Name)+"/enable", nil, nil, printLine("enabled"))
}
