package edition

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/control/config"
)

// switches are the keys that enable a feature.
var switches = []struct {
	key string
	feature
	isOn func(*config.Config) bool
}{
	{"identity.domain", accounts, func(c *config.Config) bool { return c.Identity.Domain != "" }},
	{"console.public", accounts, func(c *config.Config) bool { return c.Console.Public }},
	{"kms.domain", keys, func(c *config.Config) bool { return c.KMS.Domain != "" }},
	{"messaging.enabled", messaging, func(c *config.Config) bool { return c.Messaging.Enabled }},
	{"sip.enabled", telephony, func(c *config.Config) bool { return c.SIP.Enabled }},
	{"recording.enabled", recording, func(c *config.Config) bool { return c.Recording.Enabled }},
	{"recording.connector", recording, func(c *config.Config) bool { return c.Recording.Connector && !c.Recording.Enabled }},
	{"recording.bucket", recording, func(c *config.Config) bool { return c.Recording.Bucket != "" }},
	{"streaming.destinations", streaming, func(c *config.Config) bool { return len(c.Streaming.Destinations) > 0 }},
	{"streaming.ingest_listen", streaming, func(c *config.Config) bool { return c.Streaming.IngestListen != "" }},
	{"captions.connector", captions, func(c *config.Config) bool { return c.Captions.Connector }},
	{"mail.server", mail, func(c *config.Config) bool { return c.Mail.Server != "" }},
	{"update.feed", updates, func(c *config.Config) bool { return c.Update.Feed != "" }},

	{"store.database", database, func(c *config.Config) bool { return c.Store.Database != "" }},
	{"backup.to", backups, func(c *config.Config) bool { return len(c.Backup.To) > 0 }},
	{"cluster.witness_only", cluster, func(c *config.Config) bool { return c.Cluster.WitnessOnly }},
	{"webhooks.urls", webhooks, func(c *config.Config) bool { return len(c.Webhooks.URLs) > 0 }},
	{"webhooks.endpoints", webhooks, func(c *config.Config) bool { return len(c.Webhooks.Endpoints) > 0 }},
	{"history.partner_url", meetings, func(c *config.Config) bool { return c.History.PartnerURL != "" }},
	{"tracing.endpoint", tracing, func(c *config.Config) bool { return c.Tracing.Endpoint != "" }},
}

// implicit are the features that sotto runs unless a key turns them off. In the other programs they are off
// by default, and any other setting of their section asks for them.
var implicit = []struct {
	key string
	feature
	turnOff func(*config.Config)
}{
	{"identity.domain", accounts, func(c *config.Config) { c.Identity.Domain = "" }},
	{"kms.domain", keys, func(c *config.Config) { c.KMS.Domain = "" }},
	{"messaging.enabled", messaging, func(c *config.Config) { c.Messaging.Enabled = false }},
}

// sharedPrefix starts the keys of [messaging] that also apply to history.partner_url.
const sharedPrefix = "messaging.egress_"

// request is a key that asks for a feature.
type request struct {
	key string
	feature
}

// Restrict turns off the defaults that the program lacks, and refuses the keys that ask for such a feature.
func (e Edition) Restrict(report *config.Report) {
	if e == Full {
		return
	}
	var requests []request
	changed := config.NeedsRestart(config.Default().Static, report.Config.Static)
	for _, f := range implicit {
		if report.IsSet(f.key) {
			continue
		}
		f.turnOff(&report.Config)
		section, _, _ := strings.Cut(f.key, ".")
		for _, key := range changed {
			if strings.HasPrefix(key, section+".") && key != f.key && !strings.HasPrefix(key, sharedPrefix) {
				requests = append(requests, request{key, f.feature})
			}
		}
	}
	report.Refuse(e.refuseRequests(append(requests, listRequests(&report.Config)...))...)
}

// ListProblems returns a problem for each key that enables a feature that the program lacks.
func (e Edition) ListProblems(cfg config.Config) []config.Problem {
	return e.refuseRequests(listRequests(&cfg))
}

func listRequests(cfg *config.Config) (requests []request) {
	for _, s := range switches {
		if s.isOn(cfg) {
			requests = append(requests, request{s.key, s.feature})
		}
	}
	return requests
}

// refuseRequests names the smallest program that accepts all of the keys.
func (e Edition) refuseRequests(requests []request) (problems []config.Problem) {
	requests = slices.DeleteFunc(requests, func(r request) bool { return !e.lacks(r.feature) })
	needed := e
	for _, r := range requests {
		needed = min(needed, r.smallest)
	}
	for _, r := range requests {
		problems = append(problems, config.Problem{Key: r.key, What: fmt.Sprintf("%s does not include %s: use the program %s, or remove this key", e, r.name, needed)})
	}
	return problems
}
