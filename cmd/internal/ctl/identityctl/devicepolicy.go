package identityctl

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
)

type featureCommands struct {
	Get   featuresGet   `cmd:"" default:"withargs" help:"Show the feature switches and their effect."`
	Set   featuresSet   `cmd:"" help:"Change feature switches. Those that are not named are kept."`
	Limit featuresLimit `cmd:"" help:"Limit a feature to a number of users, or list the limits and their use."`
}

type (
	featureSubject struct {
		organisationFlag
		Group string `help:"Group ID or name (default: the whole organization)." xor:"subject"`
		User  string `help:"Account ID or email address (default: the whole organization)." xor:"subject"`
	}
	featuresGet struct{ featureSubject }
	featuresSet struct {
		featureSubject
		Switches []string `arg:"" name:"switch" help:"FEATURE=on, off or inherit. The features are meetings, recording, telephone, messaging, files, bots, captions, broadcasts and whiteboard."`
	}

	devicesWipe struct {
		userArg
		Device string `arg:"" optional:"" help:"Device ID (default: all devices, including those that are signed out)."`
	}
	devicesWipes struct {
		organisationFlag
		User    string `arg:"" optional:"" help:"Account ID or email address, also of a deleted account."`
		Pending bool   `help:"Show only wipes that the device has not confirmed."`
	}
)

func listFeatures() []string { return append(featureswitch.Names(), featureswitch.ListOptIn()...) }

// call sends a request for the switches of the subject.
func (f featureSubject) call(c *Client, method string, body any) error {
	path, err := f.resolvePath(c)
	if err != nil {
		return err
	}
	var out wire.Features
	return c.callIdentity(method, path, body, &out, func(w io.Writer) {
		words := map[bool]string{true: "on", false: "off"}
		fmt.Fprintln(w, "FEATURE\tSWITCH\tEFFECTIVE")
		for _, name := range listFeatures() {
			state := "inherit"
			if enabled, ok := out.Switches[name]; ok {
				state = words[enabled]
			}
			fmt.Fprintf(w, "%s\t%s\t%s\n", name, state, words[out.Effective[name]])
		}
	})
}

func (f featureSubject) resolvePath(c *Client) (string, error) {
	switch {
	case f.User != "":
		id, err := userArg{f.User}.resolveID(c)
		return "/users/" + id + "/features", err
	case f.Group != "":
		id, err := groupArg{f.organisationFlag, f.Group}.resolveGroupID(c)
		return "/groups/" + id + "/features", err
	}
	return "/features" + f.query(), nil
}

// Run shows the switches.
func (v featuresGet) Run(c *Client) error {
	return v.call(c, http.MethodGet, nil)
}

// Run changes the named switches.
func (v featuresSet) Run(c *Client) error {
	service, err := c.Connect()
	if err != nil {
		return err
	}
	path, err := v.resolvePath(c)
	if err != nil {
		return err
	}
	current := wire.Features{Switches: map[string]bool{}}
	if err := service.Get("/v1"+path, &current); err != nil {
		return err
	}
	for _, assignment := range v.Switches {
		switch name, state, _ := strings.Cut(assignment, "="); {
		case !slices.Contains(listFeatures(), name):
			return fmt.Errorf("ctl: unknown feature %q; want one of %s", name, strings.Join(listFeatures(), ", "))
		case state == "inherit":
			delete(current.Switches, name)
		case state == "on" || state == "off":
			current.Switches[name] = state == "on"
		default:
			return errors.New("ctl: want " + name + "=on, off or inherit")
		}
	}
	return v.call(c, http.MethodPut, wire.FeatureChange{Switches: current.Switches})
}

// Run requests wipes.
func (v devicesWipe) Run(c *Client) error {
	var out wire.Wipes
	return c.callUser(v.userArg, http.MethodPost, "/wipes", wire.NewWipe{Device: v.Device}, &out, showWipes(&out))
}

// Run lists the newest 200 wipes.
func (v devicesWipes) Run(c *Client) error {
	parameters := []string{"user", strings.ToLower(v.User), "limit", "200"}
	if v.Pending {
		parameters = append(parameters, "state", wire.WipePending)
	}
	var out wire.Wipes
	return c.callIdentity(http.MethodGet, "/wipes"+v.query(parameters...), nil, &out, showWipes(&out))
}

func showWipes(list *wire.Wipes) func(io.Writer) {
	return func(w io.Writer) {
		fmt.Fprintln(w, "EMAIL\tDEVICE\tNAME\tSTATE\tREQUESTED\tCOMPLETED")
		for _, wipe := range list.Wipes {
			fmt.Fprintf(w, "%s\t%s\t%q\t%s\t%s\t%s\n", wipe.Email, wipe.Device.ID, wipe.Device.Name, wipe.State, ctl.FormatTime(wipe.Requested), ctl.FormatTime(wipe.Completed))
		}
	}
}
