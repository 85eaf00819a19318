package sipctl

import (
	"fmt"
	"io"
	"slices"
	"strings"

	sipapi "github.com/sotto-edge/sotto/feature/sip/admin"
	"github.com/sotto-edge/sotto/feature/sip/store"
)

type sipTrunksPresets struct{}

// Run lists the presets.
func (sipTrunksPresets) Run(c *client) error {
	return showSIP(c, func(w io.Writer, list sipapi.PresetList) {
		for _, p := range list.Presets {
			fmt.Fprintf(w, "%s  Needs: %s\n\n", describePreset(p), strings.Join(p.Required, ", "))
		}
	}, "presets")
}

func describePreset(p store.Preset) string {
	if !p.Tested {
		p.Title += " (untested against the real service)"
	}
	return fmt.Sprintf("%s: %s\n  %s\n  %s\n", p.Name, p.Title, p.Note, p.Source)
}

// createFromPreset refuses to replace a trunk, which would lose its settings.
func (v sipTrunksSet) createFromPreset(c *client) error {
	admin, err := c.ConnectAdmin()
	if err != nil {
		return err
	}
	var known struct {
		sipapi.PresetList
		sipapi.TrunkList
	}
	for _, resource := range []string{"presets", "trunks"} {
		if err := admin.Get("/admin/v1"+c.buildPath(nil, resource), &known); err != nil {
			return err
		}
	}
	preset := findSetting(known.Presets, func(p store.Preset) bool { return strings.EqualFold(p.Name, v.Preset) })
	missing := slices.DeleteFunc(preset.Required, func(key string) bool {
		_, direct := findAssignment(v.Settings, key)
		_, fromFile := findAssignment(v.Settings, key+"File")
		return direct || fromFile
	})
	switch {
	case preset.Name == "":
		return fmt.Errorf("ctl: unknown preset %q; sotto ctl sip trunks presets lists them", v.Preset)
	case slices.ContainsFunc(known.Trunks, func(t store.Trunk) bool { return t.Name == v.Name }):
		return fmt.Errorf("ctl: trunk %q exists; change it without --preset", v.Name)
	case len(missing) > 0:
		return fmt.Errorf("ctl: preset %s needs %s. %s", preset.Name, strings.Join(missing, ", "), preset.Note)
	}
	fmt.Fprintln(c.Stderr, describePreset(preset))
	return changeSettings(c, v.Settings, func(sipapi.TrunkList) store.Trunk { return preset.Trunk }, "trunks", v.Name)
}
