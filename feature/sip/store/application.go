package store

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
)

const (
	// ApplicationUserPrefix, followed by an application's name, is the user of the calls that it places.
	ApplicationUserPrefix = "application:"

	maxApplicationNameBytes = 24
)

// FormatApplicationRoom returns the value of a user block that covers one room of an application's user.
func FormatApplicationRoom(user, room string) string { return user + ":" + room }

func parseApplicationRoom(value string) (user, room string, ok bool) {
	rest, isApplication := strings.CutPrefix(value, ApplicationUserPrefix)
	name, room, hasRoom := strings.Cut(rest, ":")
	return ApplicationUserPrefix + name, room, isApplication && hasRoom
}

// ApplicationLimits caps the outbound calls of one application. A limit of 0 is no limit.
type ApplicationLimits struct {
	Name          string `json:"name,omitempty" doc:"The application, as named in its API keys."`
	MaxConcurrent int    `json:"maxConcurrent" minimum:"0" doc:"Concurrent outbound calls."`
	DailyCalls    int    `json:"dailyCalls" minimum:"0" doc:"Outbound calls in 24 hours. It also takes the place of the policy's dailyCallsPerUser."`
	DailyMinutes  int    `json:"dailyMinutes" minimum:"0" doc:"Outbound minutes in 24 hours."`
}

// ApplicationDefaults is the part of the policy for applications without ApplicationLimits of their own.
type ApplicationDefaults struct {
	MaxConcurrentPerApplication int `json:"maxConcurrentPerApplication" required:"false" minimum:"0" doc:"Concurrent outbound calls of one application. Default 10."`
	DailyCallsPerApplication    int `json:"dailyCallsPerApplication" required:"false" minimum:"0" doc:"Outbound calls of one application in 24 hours. Default 100."`
	DailyMinutesPerApplication  int `json:"dailyMinutesPerApplication" required:"false" minimum:"0" doc:"Outbound minutes of one application in 24 hours. Default 2000."`
}

// ToLimits returns the defaults as the limits of an application.
func (d ApplicationDefaults) ToLimits(name string) ApplicationLimits {
	return ApplicationLimits{name, d.MaxConcurrentPerApplication, d.DailyCallsPerApplication, d.DailyMinutesPerApplication}
}

// UnmarshalJSON gives an omitted limit of applications its default, because 0 would be no limit.
func (p *Policy) UnmarshalJSON(data []byte) error {
	type fields Policy
	p.ApplicationDefaults = DefaultPolicy().ApplicationDefaults
	return json.Unmarshal(data, (*fields)(p))
}

// FindApplicationLimits returns an application's own limits and true, or else the defaults.
func (s *Snapshot) FindApplicationLimits(name string) (ApplicationLimits, bool) {
	if i := slices.IndexFunc(s.Applications, func(l ApplicationLimits) bool { return l.Name == name }); i >= 0 {
		return s.Applications[i], true
	}
	return s.Policy.ToLimits(name), false
}

// Save creates or replaces the limits of the application.
func (l ApplicationLimits) Save(ctx context.Context, s *Store, checks ...Check) error {
	var p problems
	p.require(consistsOf(l.Name, "abcdefghijklmnopqrstuvwxyz-"+digits, maxApplicationNameBytes),
		"name must be that of an application: up to %d lower-case letters, digits and hyphens", maxApplicationNameBytes)
	p.requireLimits(l.MaxConcurrent, l.DailyCalls, l.DailyMinutes)
	if err := p.err(); err != nil {
		return err
	}
	return s.changeSettings(ctx, func(tx *settingsTx, current *Snapshot) error {
		if _, exists := current.FindApplicationLimits(l.Name); !exists && len(current.Applications) >= maxListEntries {
			return conflictf("at most %d applications can have limits of their own", maxListEntries)
		}
		return s.writeSetting(tx, kindApplication, l.Name, l, passwords{})
	}, checks...)
}

// DeleteApplicationLimits returns an application to the defaults of the policy.
func (s *Store) DeleteApplicationLimits(ctx context.Context, name string) error {
	return s.changeSettings(ctx, func(tx *settingsTx, _ *Snapshot) error { return removeSetting(tx, kindApplication, name) })
}

func (p *problems) requireLimits(limits ...int) {
	p.require(slices.Min(limits) >= 0 && slices.Max(limits) <= 10_000_000, "limits must be between 0 and 10000000")
}
