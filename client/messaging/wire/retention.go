package wire

import "time"

// Retention is the retention period of a space. It does not reveal a legal hold.
type Retention struct {
	Days        int       `json:"days" doc:"Age at which messages expire; 0 means never. Discard older copies."`
	DefaultDays int       `json:"defaultDays" doc:"Period of the organization that hosts the space."`
	Custom      bool      `json:"custom,omitempty" doc:"A moderator has chosen the period."`
	MinDays     int       `json:"minDays,omitempty" doc:"Shortest period that a moderator can choose. Absent if there is no choice."`
	MaxDays     int       `json:"maxDays,omitempty" doc:"Longest period that a moderator can choose."`
	ChangedBy   string    `json:"changedBy,omitempty" doc:"Moderator who made the last change."`
	Changed     time.Time `json:"changed,omitzero"`
}

// RetentionChange sets the retention period of a group.
type RetentionChange struct {
	Days            int  `json:"days" minimum:"0" maximum:"36500" doc:"0 selects the organization's period."`
	ConfirmDeletion bool `json:"confirmDeletion,omitempty" doc:"Required if the period becomes shorter, which deletes existing messages."`
}
