package gateway

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/dialplan"
	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/feature/sip/ua"
)

// callbackHeader gives a PBX the public number of an emergency caller, for the call to its carrier.
const callbackHeader = "Sotto-Callback"

// Asterisk keeps the quoted-pairs (RFC 3261 §25.1) of a display name that it receives, and escapes them
// again when it passes the name on. So a PBX gets names that need none, and its own lose the second escape.
var (
	nameToPBX   = strings.NewReplacer(`"`, "'", `\`, "/")
	nameFromPBX = strings.NewReplacer(`\"`, `"`, `\\`, `\`)
)

// chooseExpiry returns the lifetime of a trunk's registration, or 0 for the default. A PBX gets a short one,
// because it may lose its bindings in a restart that falls between two keepalives.
func chooseExpiry(t store.Trunk) time.Duration {
	if t.PBX {
		return time.Minute
	}
	return 0
}

func (p party) isPBX() bool { return p.trunk != nil && p.trunk.PBX }

// chooseName returns a caller's name in the participant list. Only a PBX may supply it, and only for an
// extension: the name of an outside caller would reveal what the masked number hides.
func (p party) chooseName(id callerID) string {
	if name := cleanName(id.Name); name != "" && p.isPBX() && isExtension(id.Number) {
		return name
	}
	return displayName(id.Number, p.language)
}

func isExtension(user string) bool {
	_, err := dialplan.ParseExtension(user, "")
	return err == nil
}

// isExtensionCallFromPBX reports whether a PBX calls an extension other than the one that its trunk has registered.
func (in *incoming) isExtensionCallFromPBX() bool {
	t, called := in.party.trunk, in.Target.User
	if !in.party.isPBX() {
		return false
	}
	if t.Register && called == t.Username { // the Request-URI is the registered contact
		return in.To.User != t.Username && isExtension(in.To.User)
	}
	return isExtension(called)
}

// identifyToPBX replaces the public caller ID by the caller's extension and name if the trunk leads to a
// PBX. It reports whether it has.
func (out *outgoing) identifyToPBX(options *ua.DialOptions, t store.Trunk, user string) bool {
	caller := out.caller
	if !t.PBX || caller.Number == "" {
		return false
	}
	out.updateRecord(func(r *store.CDR) { r.From = caller.Number })
	*options = out.g.trunks.newDialOptions(t, user, caller.Number)
	ensureCallerID(options, t, caller.Number)
	options.From.Name = nameToPBX.Replace(caller.Name)
	for i, h := range options.Headers {
		if caller.Name != "" && strings.HasPrefix(h.Value, formatIdentity(t, caller.Number)) {
			options.Headers[i].Value = sipmsg.Quote(options.From.Name) + " " + h.Value
		}
	}
	return true
}

// followIdentity names the party that a PBX has connected to the call, as after a transfer (RFC 4916).
func (c *call) followIdentity(asserted ua.Identity) {
	if !c.party.isPBX() {
		return
	}
	var id callerID
	if !isAnonymous(asserted.User) {
		number := c.g.cfg.Store.Snapshot().Normalize(c.party.trunkName(), asserted.User)
		id = callerID{Number: fmt.Sprintf("%.64s", number), Name: fmt.Sprintf("%.64s", nameFromPBX.Replace(asserted.Name))}
	}
	if known := c.pair.describeParty().ID; id.Number == known.Number && (id.Name == "" || id.Name == known.Name) {
		return
	}
	c.pair.reported.Store(&partyReport{ID: id, Name: c.party.chooseName(id)})
	c.markChanged()
	signal(c.pair.renamed)
	if partner := c.pair.partner.Load(); partner != nil {
		signal(partner.pair.changed)
	}
}

// updateName shows the call's present party in the participant list.
func (a *attendance) updateName() {
	ctx, cancel := context.WithTimeout(a.ctx, joinTimeout)
	defer cancel()
	if err := a.client.Rename(ctx, a.pair.describeParty().Name); err != nil && ctx.Err() == nil {
		a.log.Warn("sip: the caller's new name was refused", "error", err)
	}
}
