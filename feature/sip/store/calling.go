package store

import (
	"context"
	"slices"

	"github.com/sotto-edge/sotto/feature/sip/dialplan"
)

const (
	defaultRingSeconds  = 30
	maxEmergencyEntries = 50
)

// Calling holds the rules for calls between people.
type Calling struct {
	RingSeconds   int    `json:"ringSeconds" minimum:"1" maximum:"120" doc:"How long an extension rings before the call is missed."`
	CallByName    bool   `json:"callByName,omitempty" doc:"Phones and the dial pad may call a phone account by its name. Hosts always may."`
	PhonesDialOut bool   `json:"phonesDialOut" doc:"Phone accounts may call public numbers and PBX extensions, under the dial-out policy."`
	OutsidePrefix string `json:"outsidePrefix,omitempty" doc:"One or two digits that phones dial before a public number, unless it starts with +."`

	EmergencyTrunks   []string `json:"emergencyTrunks,omitempty" doc:"Trunks for emergency calls, to try in order. Without one, emergency services cannot be reached."`
	EmergencyNumbers  []string `json:"emergencyNumbers,omitempty" doc:"Emergency numbers besides 112, 911 and those of the policy's region."`
	EmergencyCallback string   `json:"emergencyCallback,omitempty" doc:"Caller ID of an emergency call if the caller has no public number. Required with emergencyTrunks."`
}

// EmergencyCall tells administrators that an emergency number is being called. It is not stored.
type EmergencyCall struct {
	ID       string `json:"id"` // of the caller's CDR
	Number   string `json:"number"`
	From     string `json:"from,omitempty"` // the extension or account
	Name     string `json:"name,omitempty"`
	User     string `json:"user,omitempty"`
	Account  string `json:"account,omitempty"`
	Callback string `json:"callback,omitempty"`
	Routed   bool   `json:"routed"` // there is an emergency trunk
}

// ParseEmergency returns the emergency number that was dialed, without a prefix for outside lines.
func (s *Snapshot) ParseEmergency(dialed string) (number string, ok bool) {
	if number, ok = s.parseReservedNumber(dialed); ok || !dialplan.IsLongDistance911(dialed, s.Policy.Region, s.Calling.OutsidePrefix) {
		return number, ok
	}
	// 1911 is not reserved, so an office may use it for something else.
	dialed, _ = dialplan.CutPrivacyPrefix(dialed, s.Policy.Region, s.Calling.OutsidePrefix)
	dialed = dialplan.TrimTerminator(dialed)
	_, isExtension := s.FindExtension("", dialed)
	_, isAccount := s.FindAccount(dialed)
	_, isAtPBX := s.FindExtensionTrunks(dialed)
	if route, routed := s.InboundRoute("", dialed); isExtension || isAccount || isAtPBX || routed && route.Number != "*" {
		return "", false
	}
	return "911", true
}

// parseReservedNumber accepts the forms of an emergency number that no extension or route may have.
func (s *Snapshot) parseReservedNumber(dialed string) (number string, ok bool) {
	return dialplan.ParseEmergency(dialed, s.Policy.Region, s.Calling.OutsidePrefix, s.Calling.EmergencyNumbers)
}

// EmergencyTrunks returns the enabled trunks for emergency calls.
func (s *Snapshot) EmergencyTrunks() []Trunk {
	return s.listEnabledTrunks(Route{Trunks: s.Calling.EmergencyTrunks})
}

// Save replaces the store's rules. The admin API has checked the range of RingSeconds.
func (c Calling) Save(ctx context.Context, s *Store, checks ...Check) error {
	return s.changeSettings(ctx, func(tx *settingsTx, current *Snapshot) error {
		c.EmergencyCallback = current.Normalize("", c.EmergencyCallback)
		if err := c.validate(current); err != nil {
			return err
		}
		next := *current
		next.Calling = c
		if err := next.checkEmergencyNumbers(); err != nil {
			return err
		}
		return s.writeSetting(tx, kindCalling, kindCalling, c, passwords{})
	}, checks...)
}

func (c Calling) validate(current *Snapshot) error {
	var p problems
	p.require(c.OutsidePrefix == "" || consistsOf(c.OutsidePrefix, digits, 2), "outsidePrefix must be one or two digits")
	p.require(max(len(c.EmergencyNumbers), len(c.EmergencyTrunks)) <= maxEmergencyEntries, "a list has more than %d entries", maxEmergencyEntries)
	for _, number := range c.EmergencyNumbers {
		p.require(len(number) >= 2 && consistsOf(number, digits, 6), "emergencyNumbers: %q is not 2 to 6 digits", number)
	}
	for _, name := range c.EmergencyTrunks {
		i := slices.IndexFunc(current.Trunks, func(t Trunk) bool { return t.Name == name })
		p.require(i >= 0, "trunk %q does not exist", name)
		p.require(i < 0 || current.Trunks[i].Address != "", "trunk %q has no address to send calls to", name)
	}
	_, err := dialplan.Parse(c.EmergencyCallback, "")
	p.require(err == nil || c.EmergencyCallback == "" && len(c.EmergencyTrunks) == 0,
		"emergencyCallback must be a telephone number at which emergency services can call back")
	return p.err()
}

// checkEmergencyNumbers validates the settings after a change of the emergency numbers or trunks.
func (s *Snapshot) checkEmergencyNumbers() error {
	if len(s.Calling.EmergencyTrunks) > 0 && s.Policy.Region == "" {
		return conflictf("emergency calls need the region of the dial-out policy, which determines the emergency numbers")
	}
	for _, r := range s.Routes {
		if err := s.checkEmergencyRoute(r); err != nil {
			return err
		}
	}
	return s.checkExtensions(func(e Extension) error { return e.checkEmergency(s) })
}

// checkEmergencyRoute refuses a route that phones could not reach, because emergency calls come first.
func (s *Snapshot) checkEmergencyRoute(r Route) error {
	if len(s.Calling.EmergencyTrunks) == 0 || r.Direction != Inbound || len(r.Trunks) > 0 {
		return nil
	}
	if number, ok := s.parseReservedNumber(r.Number); ok {
		return conflictf("route %q would dial the emergency number %s", r.Name, number)
	}
	return nil
}
