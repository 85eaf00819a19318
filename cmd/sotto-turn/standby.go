package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"

	"golang.org/x/term"

	"github.com/sotto-edge/sotto/cmd/internal/cli"
	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/feature/turnserver/relaysetup"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

type setupInvite struct {
	cli.Location
	FloatingAddress hostaddr.Floating `placeholder:"ADDRESS" help:"On a standby: invite a relay that serves this floating address, and stand by for that too."`
}

// Run prints an invitation.
func (c setupInvite) Run(env cli.Environment) error {
	if out, ok := env.Out.(*os.File); ok && term.IsTerminal(int(out.Fd())) {
		return errors.New("the invitation holds secrets: on the new relay, run `ssh THIS-RELAY sotto-turn setup invite | sotto-turn setup join`")
	}
	cfg, _, err := c.Load(env)
	if err != nil {
		return err
	}
	switch wanted := c.FloatingAddress; {
	case wanted == hostaddr.Floating{}:
	case cfg.TURN.FloatingAddress != "" && cfg.TURN.ListFloating()[0] == wanted:
		return errors.New("that is this relay's own floating address: to invite its standby, omit --floating-address")
	case !systemd.Relay.Manages(c.Config):
		if !slices.Contains(cfg.TURN.ListFloating(), wanted) {
			return fmt.Errorf("add %q to turn.standby_for, restart the relay, and invite again", wanted)
		}
	default:
		if err := relaysetup.StandBy(context.Background(), relaysetup.Config{Stderr: env.Err}, wanted); err != nil {
			return err
		}
		if cfg, _, err = c.Load(env); err != nil {
			return err
		}
	}
	client, err := c.NewClient(env, ctl.Flags{}).ConnectAdmin()
	if err != nil {
		return err
	}
	var issued struct{ Token string }
	response, err := client.Do(http.MethodPost, "/admin/v1/turn/relay-tokens", nil)
	if err == nil {
		err = json.Unmarshal(response, &issued)
	}
	if err != nil {
		return err
	}
	return json.NewEncoder(env.Out).Encode(relaysetup.NewInvitation(cfg, issued.Token, c.FloatingAddress))
}

type setupJoin struct {
	Set  map[string]string `mapsep:"none" placeholder:"KEY=VALUE" help:"Configuration key of this relay, such as cluster.advertise=10.0.0.2. Repeat it for several."`
	File string            `type:"path" and:"unpackaged" placeholder:"FILE" help:"Without the package: write this configuration file, and start nothing."`
	Data string            `type:"path" and:"unpackaged" placeholder:"DIR" help:"Data directory for --file."`
}

// Run joins the cluster of the invitation on standard input.
func (c setupJoin) Run(env cli.Environment) error {
	invitation, err := relaysetup.ReadInvitation(env.In)
	if err != nil {
		return err
	}
	cfg := relaysetup.Config{Set: c.Set, Stderr: env.Err, CanStartEngine: canStartEngine}
	if c.File != "" {
		return relaysetup.JoinUnpackaged(context.Background(), cfg, invitation, c.File, c.Data)
	}
	return relaysetup.Join(context.Background(), cfg, invitation)
}
