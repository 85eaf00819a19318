package contentlink

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/kms/approvals"
	"github.com/sotto-edge/sotto/kms/keyring"
)

// listNodeTasks is ListTasks for all processes of another node.
const listNodeTasks Procedure[struct{}, []string] = "client/tasks"

// DLPTaskPrefix begins the name of each DLP provider in ListTasks.
const DLPTaskPrefix = "the DLP provider "

const settingsRemedy = "check the service's settings (`sotto kms settings list`) and the server that they name"

// DescribeServer returns the server that the settings of a content service name.
func DescribeServer(service string) dependency.Service {
	return dependency.Service{Name: service, Finding: string(health.ServiceFailing), Remedy: settingsRemedy, Grace: dependency.NoGrace}
}

// DescribeDLPProvider returns a DLP provider. The console finds its finding by this name.
func DescribeDLPProvider(name string) dependency.Service {
	return dependency.Service{Name: "DLP provider " + name, Remedy: "repair or remove the provider; unchecked messages stay readable until it has checked them"}
}

// FetchDependencies returns the outside services of this node's processes, and the names of the DLP
// providers of all nodes that respond.
func (h *Hub) FetchDependencies(ctx context.Context) (statuses []dependency.Status, dlpProviders []string, _ error) {
	if !h.IsInUse() {
		return nil, nil, nil
	}
	r := h.newRoute(true)
	if r.missing && len(r.processes) == 0 && len(r.peers) == 0 {
		return nil, nil, errors.New("the content process is not connected")
	}
	for _, p := range r.processes {
		own, _ := ListDependencies.Call(ctx, p, struct{}{}) // another check reports a process that does not respond
		statuses = append(statuses, own...)
	}
	limited, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	tasks, _ := r.listTasks(limited) // another check reports a node or process that does not respond
	for _, task := range tasks {
		if quoted, found := strings.CutPrefix(task, DLPTaskPrefix); found {
			dlpProviders = append(dlpProviders, strings.Trim(quoted, `"`))
		}
	}
	slices.Sort(dlpProviders)
	return statuses, slices.Compact(dlpProviders), nil
}

// ListConsentTypes returns the type of consent of each service that the health check covers.
func ListConsentTypes() map[string]keyring.Service {
	return map[string]keyring.Service{
		wire.XMPPService:   keyring.XMPP,
		"assistant":        keyring.Summarizer,
		wire.SearchService: keyring.Index, wire.DiscoveryService: keyring.Discovery, wire.ArchiveService: keyring.Archive,
		wire.DLPService: keyring.DLP, wire.CalendarService: keyring.CalDAV, wire.PreviewService: keyring.Documents, wire.GatewayService: keyring.API,
	}
}

// listConsented returns the services that should run. A consent whose accounts all belong to other
// programs is not meant for the content process.
func listConsented(summary approvals.Summary) (services []string) {
	types := ListConsentTypes()
	for _, name := range slices.Sorted(maps.Keys(types)) {
		accounts, consented := summary.Consents[types[name]]
		isOwn := func(account string) bool { return strings.HasPrefix(account, "content-") }
		if consented && (len(accounts) == 0 || slices.ContainsFunc(accounts, isOwn)) {
			services = append(services, name)
		}
	}
	return services
}

// NewHealthCheck returns a check that each consented service runs on some node, and that DLP has a provider.
func (h *Hub) NewHealthCheck(readApprovals func(context.Context) (approvals.Summary, error)) health.Check {
	var consented []string
	return func(ctx context.Context) (faults []health.Fault) {
		summary, err := readApprovals(ctx)
		if err == nil { // otherwise the last answer stands
			consented = listConsented(summary)
		}
		r := h.newRoute(true)
		h.inUse.Store(len(consented) > 0 || len(r.processes) > 0)
		if len(consented) == 0 && len(r.processes) == 0 && !r.missing {
			return nil
		}
		var running []string
		r.visitTargets(ctx, func(_ http.RoundTripper, services []string) bool {
			running = append(running, services...)
			return true
		})
		failures := r.listFailures(ctx)
		for _, name := range slices.Sorted(maps.Keys(failures)) {
			faults = append(faults, health.Fault{
				Kind: health.ServiceFailing, Subject: name, Found: failures[name],
				Remedy: settingsRemedy,
			})
		}
		for _, name := range consented {
			if !slices.Contains(running, name) && failures[name] == "" {
				faults = append(faults, health.Fault{
					Kind: health.ServiceMissing, Subject: name, Grace: health.StartupGrace,
					Found: "the organization has consented to this service, but it is not running",
					Remedy: fmt.Sprintf("see `sotto content status`; if its key is lost, restore it or repeat `sotto content enable %s`; "+
						"if it is not wanted, run `sotto kms consent %s off`", name, ListConsentTypes()[name]),
				})
			}
		}
		// The consents may be unknown, but a process that dials in is there for some service.
		if err != nil && len(consented) == 0 && len(running) == 0 && h.cfg.Authorized != nil {
			faults = append(faults, health.Fault{
				Kind: health.ServiceMissing, Subject: "content", Grace: health.StartupGrace,
				Found:  "messaging.content_token_file is set, but no content service is running",
				Remedy: "run `sotto content status` on the machine of the content process",
			})
		}
		if slices.Contains(running, wire.DLPService) && r.lacksDLPProvider(ctx) {
			faults = append(faults, health.Fault{
				Kind: health.DLPWithoutProvider, Subject: "content", Found: "DLP has no provider, so messages are not checked",
				Remedy: "add one with `sotto content dlp set NAME URL`, or run `sotto kms consent dlp off`",
			})
		}
		return faults
	}
}

// listFailures asks only this node's processes, because each node reports its own.
func (r route) listFailures(ctx context.Context) map[string]string {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	all := map[string]string{}
	for _, p := range r.processes {
		failures, _ := ListFailures.Call(ctx, p, struct{}{}) // its services are then reported as missing
		maps.Copy(all, failures)
	}
	return all
}

// lacksDLPProvider is false if a process or a node does not answer.
func (r route) lacksDLPProvider(ctx context.Context) bool {
	tasks, err := r.listTasks(ctx)
	return err == nil && !slices.ContainsFunc(tasks, func(task string) bool { return strings.HasPrefix(task, DLPTaskPrefix) })
}

func (r route) listTasks(ctx context.Context) (all []string, failure error) {
	ctx, cancel := context.WithTimeout(ctx, 2*listTimeout)
	defer cancel()
	for _, p := range r.processes {
		tasks, err := ListTasks.Call(ctx, p, struct{}{})
		all, failure = append(all, tasks...), errors.Join(failure, err)
	}
	for _, peer := range r.peers {
		tasks, err := listNodeTasks.Call(ctx, peer, struct{}{})
		all, failure = append(all, tasks...), errors.Join(failure, err)
	}
	return all, failure
}

// IsInUse reports whether the last health check found a process, or consent to a service on any node.
func (h *Hub) IsInUse() bool { return h.inUse.Load() }
