package alerts

import (
	"time"

	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/feature/identity/mail/message"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
)

// The appliance's routes in the identity service. They are below issuer.StatusPath, and so need the
// relay token on the secure channel.
const (
	ReportPath  = issuer.StatusPath + "/mail/health"   // takes a HealthReport, returns a MailReport
	DigestPath  = issuer.StatusPath + "/mail/alerts"   // sends an AlertDigest without the database
	MeetingPath = issuer.StatusPath + "/mail/meetings" // takes an ical.MeetingMail
)

// MaxFindings limits the findings in a HealthReport.
const MaxFindings = 40

// HealthFinding is a health.Fault.
type HealthFinding struct {
	Kind    health.Kind `json:"kind" pattern:"^[a-z_]{1,64}$"`
	Subject string      `json:"subject" maxLength:"100"`
	Found   string      `json:"found" maxLength:"500"`
	Remedy  string      `json:"remedy" maxLength:"500"`
}

// HealthReport has all current findings of a node.
type HealthReport struct {
	Node     string          `json:"node" maxLength:"253"`
	Findings []HealthFinding `json:"findings,omitempty" maxItems:"40"`
}

// AlertDigest has the changes for one message.
type AlertDigest struct {
	Alerts []Alert `json:"alerts" minItems:"1" maxItems:"100" nullable:"false"`
}

// AlertRoute says how alerts are sent. It never has credentials.
type AlertRoute struct {
	Server   message.SMTPServer `json:"server"`
	From     string             `json:"from"`
	Language message.Language   `json:"language"`
	To       []string           `json:"to"`
}

// MailReport is the state of mail, for the appliance.
type MailReport struct {
	Enabled  bool        `json:"enabled" doc:"Whether any organization sends mail."`
	Pending  bool        `json:"pending,omitempty" doc:"An alert or a message is waiting, so report again soon."`
	Failure  string      `json:"failure,omitempty" doc:"Why the first organization's mail has been failing for a minute."`
	LastSent time.Time   `json:"lastSent,omitzero" doc:"When the SMTP server last accepted a message of the first organization."`
	Route    *AlertRoute `json:"route,omitempty"`
	Stats    MailStats   `json:"stats"`
}

// MailStats has the counters of one instance of the identity service.
type MailStats struct {
	Queued   int   `json:"queued" metric:"queued" help:"Messages in the mail queue."`
	Sent     int64 `json:"sent" metric:"sent_total" help:"Messages that the SMTP server accepted."`
	Failures int64 `json:"failures" metric:"failures_total" help:"Failed attempts to submit mail."`
	Dropped  int64 `json:"dropped" metric:"dropped_total" help:"Messages that were refused permanently, or expired in the queue."`
	Limited  int64 `json:"limited" metric:"limited_total" help:"Messages that a rate limit or a full queue prevented."`
}
