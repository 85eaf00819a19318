package adminops

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/httpapi"
)

// Settings reads and changes the configuration keys that the console can store.
type Settings interface {
	ListSettings(context.Context) (SettingList, error)
	ChangeSettings(ctx context.Context, actor string, change SettingsChange, condition httpapi.Precondition) (SettingsRevision, error)
	PreviewSettings(context.Context, SettingsChange) (SettingsPreview, error)
}

// Setting is one configuration key on the node that answers.
type Setting struct {
	Key     string   `json:"key"`
	Value   any      `json:"value" doc:"A boolean, an integer, a string or a list of strings. Secrets are replaced by ********."`
	Source  string   `json:"source" enum:"default,console,file,environment" doc:"The file and the environment override the console."`
	Secret  bool     `json:"secret"`
	Choices []string `json:"choices,omitempty" doc:"The directories or stream targets that the file allows."`
}

// The states of NodeSettings.
const (
	SettingsApplied  = "applied"
	SettingsApplying = "applying"
	SettingsFailed   = "failed"
)

// NodeSettings says how far a node is with the stored revision.
type NodeSettings struct {
	Node     string          `json:"node"`
	State    string          `json:"state" enum:"applied,applying,failed"`
	Problems []ConfigProblem `json:"problems" nullable:"false" doc:"Why the node runs without some of the stored settings."`
}

// SettingList is the response of list-settings.
type SettingList struct {
	Revision      int64          `json:"revision"`
	File          string         `json:"file" doc:"Path of the configuration file; empty if there is none."`
	HasBackupKeys bool           `json:"hasBackupKeys" doc:"Whether backup.keys is set, which the console cannot do."`
	Settings      []Setting      `json:"settings" nullable:"false"`
	Nodes         []NodeSettings `json:"nodes" nullable:"false"`
	Unreachable   []string       `json:"unreachable" nullable:"false" doc:"Nodes that apply the settings when they return or are upgraded."`
}

// SelectEditable implements httpapi.Editable. The revision is the same on every node, and also
// covers the secrets.
func (l SettingList) SelectEditable() any { return l.Revision }

type settingsInput struct {
	httpapi.Precondition
	Body SettingsChange
}

// SettingsChange is the request of change-settings.
type SettingsChange struct {
	Values  map[string]any `json:"values,omitempty" maxProperties:"100" doc:"New values by key; null restores the default, and a masked secret stays as it is. Without values, the nodes try the stored settings again."`
	Restart bool           `json:"restart,omitempty" doc:"Restart the nodes that cannot apply the change in place. Otherwise such a change is refused with the code restart_required."`
}

// SettingsRevision is the response of change-settings.
type SettingsRevision struct {
	Revision int64 `json:"revision"`
}

// Deletion describes the data that a shorter retention period deletes.
type Deletion struct {
	Key   string `json:"key"`
	Days  int    `json:"days" doc:"The new period."`
	Count int64  `json:"count" doc:"Items that are older, including those that a legal hold or the minimum of backups keeps; -1 if they cannot be counted now."`
}

// SettingsPreview is the response of preview-settings.
type SettingsPreview struct {
	Deletions []Deletion `json:"deletions" nullable:"false"`
}

func (h handlers) registerSettings() {
	preview := describe(adminaccess.ConfigWrite, "preview-settings", http.MethodPost, "/settings/preview", "Count the data that a change of settings would delete")
	register(h, h.Settings != nil, preview, func(ctx context.Context, in *body[SettingsChange]) (*body[SettingsPreview], error) {
		result, err := h.Settings.PreviewSettings(ctx, in.Body)
		return &body[SettingsPreview]{result}, err
	})
	list := describe(adminaccess.ConfigRead, "list-settings", http.MethodGet, "/settings", "List the keys that the console can set, and the progress of each node")
	register(h, h.Settings != nil, list, func(ctx context.Context, _ *noInput) (*httpapi.Versioned[SettingList], error) {
		return httpapi.AddVersion(h.Settings.ListSettings(ctx))
	})
	change := describe(adminaccess.ConfigWrite, "change-settings", http.MethodPatch, "/settings", "Validate and store settings, which the nodes then apply one at a time")
	change.DefaultStatus = http.StatusAccepted
	register(h, h.Settings != nil, change, func(ctx context.Context, in *settingsInput) (*body[SettingsRevision], error) {
		adminaccess.SetObject(ctx, strings.Join(slices.Sorted(maps.Keys(in.Body.Values)), " "))
		revision, err := h.Settings.ChangeSettings(ctx, adminaccess.GetPrincipal(ctx).Actor, in.Body, in.Precondition)
		return &body[SettingsRevision]{revision}, err
	})
}
