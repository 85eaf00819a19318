package operationsctl

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/apiclient"
	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/system/mount"
	"github.com/sotto-edge/sotto/internal/system/run"
)

type settingsCommands struct {
	List  settingsList  `cmd:"" default:"1" help:"List the keys that the console can set, with their values and sources."`
	Set   settingsSet   `cmd:"" help:"Validate and store settings, and wait until the nodes have applied them."`
	Unset settingsUnset `cmd:"" help:"Restore the defaults of stored settings."`
	Apply settingsApply `cmd:"" help:"Try again to apply the stored settings."`
}

type settingsList struct{}

// Run prints the settings and the state of each node.
func (settingsList) Run(client *ctl.Client) error {
	var list adminops.SettingList
	return client.Call(http.MethodGet, "/settings", nil, &list, func(w io.Writer) {
		fmt.Fprintln(w, "KEY\tSOURCE\tVALUE")
		for _, s := range list.Settings {
			value, _ := json.Marshal(s.Value) // it came from JSON
			fmt.Fprintf(w, "%s\t%s\t%s\n", s.Key, s.Source, value)
		}
		printSettingsNodes(w, list)
	})
}

func printSettingsNodes(w io.Writer, list adminops.SettingList) {
	for _, n := range list.Nodes {
		fmt.Fprintf(w, "node %s: %s\n", n.Node, n.State)
		for _, p := range n.Problems {
			fmt.Fprintf(w, "  %s\n", strings.TrimPrefix(p.Key+": "+p.Message, ": "))
		}
	}
	for _, name := range list.Unreachable {
		fmt.Fprintf(w, "node %s: unreachable; it applies the settings when it returns\n", name)
	}
}

type settingsApply struct {
	ctl.Confirmation
	Restart bool          `help:"Restart the nodes that cannot apply the change in place. A single node interrupts its meetings."`
	Timeout time.Duration `default:"5m" help:"How long to wait for the nodes."`
}

// Run applies the stored settings again.
func (c settingsApply) Run(client *ctl.Client) error { return c.changeSettings(client, nil) }

func (c settingsApply) changeSettings(client *ctl.Client, values map[string]any) error {
	const path = "/admin/v1/settings"
	var before adminops.SettingList
	admin, err := client.ConnectAdmin()
	if err == nil {
		err = admin.Get(path, &before)
	}
	if err == nil {
		err = c.confirmDeletions(client, admin, values)
	}
	if err == nil {
		err = client.Request(admin, http.MethodPatch, path, adminops.SettingsChange{Values: values, Restart: c.Restart}, nil, func(io.Writer) {})
	}
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), c.Timeout)
	defer cancel()
	for run.Sleep(ctx, 250*time.Millisecond) {
		var list adminops.SettingList
		hasState := func(state string) bool {
			return slices.ContainsFunc(list.Nodes, func(n adminops.NodeSettings) bool { return n.State == state })
		}
		admin, err := client.ConnectAdmin() // a node that restarts is briefly unreachable
		if err != nil || admin.Get(path, &list) != nil || len(list.Nodes) < len(before.Nodes) || hasState(adminops.SettingsApplying) {
			continue
		}
		if !client.JSON {
			printSettingsNodes(client.Stdout, list)
		}
		if hasState(adminops.SettingsFailed) {
			return errors.New("ctl: the settings are stored, but not all are applied")
		}
		return nil
	}
	return errors.New("ctl: the settings are stored, but a node has not applied them yet; see `sotto ctl settings`")
}

var retainedItems = map[string]string{
	"backup.keep_days": "backup sets", "history.keep_days": "past meetings", "recording.keep_days": "recordings", "sip.cdr_keep_days": "call records",
	"recording.tracks_keep_days": "recordings' tracks", "identity.audit_keep_days": "audit records",
}

func (c settingsApply) confirmDeletions(client *ctl.Client, admin *apiclient.Client, values map[string]any) error {
	if !slices.ContainsFunc(slices.Collect(maps.Keys(values)), func(key string) bool { return retainedItems[key] != "" }) {
		return nil
	}
	var preview adminops.SettingsPreview
	response, err := admin.Do(http.MethodPost, "/admin/v1/settings/preview", adminops.SettingsChange{Values: values})
	if err != nil || json.Unmarshal(response, &preview) != nil {
		return c.ConfirmUncountedDeletion(client.Streams, "any data that is older than the new period", err)
	}
	var losses []string
	for _, d := range preview.Deletions {
		if items := fmt.Sprintf("%s older than %d days", cmp.Or(retainedItems[d.Key], d.Key), d.Days); d.Count < 0 {
			losses = append(losses, "all "+items+", which cannot be counted now")
		} else if d.Count > 0 {
			losses = append(losses, fmt.Sprintf("up to %d %s", d.Count, items))
		}
	}
	if len(losses) == 0 {
		return nil
	}
	return c.ConfirmDeletion(client.Streams, strings.Join(losses, ", and "))
}

type settingsSet struct {
	settingsApply
	Settings []string `arg:"" sep:"none" help:"KEY=VALUE, or KEY=@FILE to read a secret from a file. A list is JSON, or is separated by commas."`
}

// Run stores the values.
func (c settingsSet) Run(client *ctl.Client) (err error) {
	values := map[string]any{}
	for i, setting := range c.Settings {
		key, text, found := strings.Cut(setting, "=")
		if !found {
			return fmt.Errorf("ctl: argument %d: want KEY=VALUE", i+1)
		}
		if file, isFile := strings.CutPrefix(text, "@"); isFile {
			if err := mount.Await(file, mount.LongWait, func() error { mount.Ping(file); return nil }); err != nil {
				return fmt.Errorf("ctl: %w; check its server and the network, or name another file", err)
			}
			if text, err = config.ReadSecret(file); err != nil {
				return err
			}
		}
		var list []string
		if values[key] = text; json.Unmarshal([]byte(text), &list) == nil && list != nil {
			values[key] = list
		}
	}
	return c.changeSettings(client, values)
}

type settingsUnset struct {
	settingsApply
	Keys []string `arg:"" help:"Keys, such as sip.enabled."`
}

// Run removes the stored values.
func (c settingsUnset) Run(client *ctl.Client) error {
	values := map[string]any{}
	for _, key := range c.Keys {
		values[key] = nil
	}
	return c.changeSettings(client, values)
}
