package wire

import "time"

// CodeFeatureDisabled refuses a request for a feature that is turned off for the account.
const CodeFeatureDisabled = "feature_disabled"

// FeatureChange replaces the feature switches of an organisation, a group or a user.
type FeatureChange struct {
	Switches map[string]bool `json:"switches" maxProperties:"32" doc:"By feature: meetings, recording, telephone, messaging, files, bots. A feature that is omitted is inherited."`
}

// Features is the feature switches of an organisation, a group or a user.
type Features struct {
	Switches  map[string]bool `json:"switches" doc:"The switches that are set here."`
	Effective map[string]bool `json:"effective" doc:"Every feature, after inheritance."`
}

// NewWipe asks a user's devices to erase their local data.
type NewWipe struct {
	Device string `json:"device,omitempty" pattern:"^[a-z0-9_]{1,64}$" doc:"Omitted: every known device of the user, including those that are signed out."`
}

// Values of Wipe.State.
const (
	WipePending   = "pending"
	WipeCompleted = "completed"
)

// Wipe is the request that one device erase its local data.
type Wipe struct {
	Number      int64     `json:"number"`
	User        string    `json:"user"`
	Email       string    `json:"email"`
	Device      Named     `json:"device"`
	State       string    `json:"state" enum:"pending,completed"`
	RequestedBy string    `json:"requestedBy" doc:"The actor, as in the audit log."`
	Requested   time.Time `json:"requested"`
	Completed   time.Time `json:"completed,omitzero" doc:"When the device confirmed the wipe."`
}

// Wipes is a page of wipes, newest first.
type Wipes struct {
	Wipes []Wipe `json:"wipes" nullable:"false"`
}

// WipeStatus says whether the holder of a device key must erase its local data.
type WipeStatus struct {
	Pending bool `json:"pending"`
}

// SupportLookup asks for the metadata of one account.
type SupportLookup struct {
	Email  string `json:"email" maxLength:"254" doc:"A whole address."`
	Reason string `json:"reason" maxLength:"256" doc:"For the audit log, such as a ticket number; 1 to 64 characters."`
}

// SupportView is the metadata of an account that the policy shows to support staff.
type SupportView struct {
	Person
	State            string    `json:"state" enum:"active,disabled"`
	Created          time.Time `json:"created"`
	Groups           []string  `json:"groups" nullable:"false" doc:"Names of its groups."`
	DisabledFeatures []string  `json:"disabledFeatures" nullable:"false"`
	Seen             time.Time `json:"seen,omitzero" doc:"Only with supportAccess devices."`
	Devices          []Device  `json:"devices,omitempty" doc:"Only with supportAccess devices."`
}

// UserDevice is a signed-in device with its user.
type UserDevice struct {
	Device
	User     string `json:"user"`
	UserName string `json:"userName"`
	Email    string `json:"email"`
	Managed  bool   `json:"managed,omitempty" doc:"Whether the device is enrolled."`
}

// UserDevices is a page of the signed-in devices of an organisation.
type UserDevices struct {
	Devices []UserDevice `json:"devices" nullable:"false"`
	Next    string       `json:"next,omitempty" doc:"Value of after for the next page. Omitted on the last page."`
}
