// Package operationsctl has the commands of `sotto ctl` for the installation as a whole:
// admin tokens, backups, usage, webhooks and the activity log.
package operationsctl

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/adminops"
)

// Commands administer the installation as a whole.
type Commands struct {
	AdminTokens struct {
		List   adminTokensList   `cmd:"" default:"1" help:"List the named admin tokens."`
		Create adminTokensCreate `cmd:"" help:"Create a named admin token and print it. It cannot be shown again."`
		Revoke adminTokensRevoke `cmd:"" help:"Revoke a named admin token on all nodes."`
		Roles  adminTokensRoles  `cmd:"" help:"List the roles and their permissions."`
	} `cmd:"" help:"Manage named admin tokens, which have roles and expire."`
	ApplicationKeys applicationKeys `cmd:"" help:"Manage the API keys with which applications create rooms and sign join tokens."`
	StreamKeys      streamKeys      `cmd:"" help:"Manage the stream keys with which encoders publish over RTMP or WHIP."`

	Settings settingsCommands `cmd:"" help:"Show and change the settings that the console stores."`

	Usage usageReport `cmd:"" help:"Show usage and engagement by day."`

	History struct {
		List historyList `cmd:"" default:"withargs" help:"Search past and running meetings."`
		Show historyShow `cmd:"" help:"Show the participants of a meeting, and the causes of bad quality."`
	} `cmd:"" help:"Show the meeting history."`
	Logs    recentLogs `cmd:"" help:"Show the recent log records of all nodes and their services."`
	Storage storageUse `cmd:"" help:"Show the size of the database and the recordings, and the free disk space."`

	AcknowledgeRewind acknowledgeRewind `cmd:"" help:"End the fault database_rewound on all nodes, once you have repeated the lost revocations and removals."`
	Backups           struct {
		Status backupsStatus `cmd:"" default:"1" help:"Show the last backup of each service and destination."`
		Create backupsCreate `cmd:"" help:"Start a backup of every service to every destination."`
	} `cmd:"" help:"Show and start scheduled backups."`
}

// InstallationCommands are the commands of the features that only sotto has.
type InstallationCommands struct {
	Update updateCommands `cmd:"" help:"Show and install the version that the update feed offers."`
}

type (
	adminTokensList   struct{}
	adminTokensRoles  struct{}
	adminTokensCreate struct {
		Name     string        `arg:"" help:"Name of the token in the activity log."`
		Role     []string      `required:"" help:"operator, admin, security, compliance, viewer or integration. Repeatable." placeholder:"ROLE"`
		Lifetime time.Duration `default:"2160h" help:"Time until the token expires, up to 87600h (ten years)."`
	}
	adminTokensRevoke struct {
		Name string `arg:"" help:"Name of the token."`
	}
	acknowledgeRewind struct{}
	backupsStatus     struct{}
	backupsCreate     struct{}
	usageReport       struct {
		From string `help:"First day, in UTC (default: 29 days before the last)." placeholder:"YYYY-MM-DD"`
		To   string `help:"Last day, in UTC (default: today)." placeholder:"YYYY-MM-DD"`
		CSV  bool   `help:"Print CSV."`
	}
)

func formatTimeOrNever(t time.Time) string {
	if t.IsZero() {
		return "never"
	}
	return t.Local().Format(time.DateTime)
}

// Run lists the tokens.
func (adminTokensList) Run(c *ctl.Client) error {
	var list adminops.AdminTokenList
	return c.Call(http.MethodGet, "/admin-tokens", nil, &list, func(w io.Writer) {
		fmt.Fprintln(w, "NAME\tROLES\tEXPIRES\tLAST USED\tCREATED BY")
		for _, t := range list.Tokens {
			expires := formatTimeOrNever(t.ExpiresAt)
			if t.ExpiresAt.Before(time.Now()) {
				expires += " (expired)"
			} else if t.Ended != "" {
				expires += " (" + string(t.Ended) + ")"
			}
			fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", t.Name, strings.Join(t.Roles, ","), expires, formatTimeOrNever(t.LastUsedAt), t.CreatedBy)
		}
	})
}

// Run prints the token alone, so that it can be redirected to a file.
func (v adminTokensCreate) Run(c *ctl.Client) error {
	if v.Lifetime < time.Second {
		return fmt.Errorf("--lifetime: %s: want at least one second", v.Lifetime)
	}
	var created adminops.CreatedAdminToken
	request := adminops.AdminTokenRequest{Name: v.Name, Roles: v.Role, LifetimeSeconds: int64(v.Lifetime / time.Second)}
	return c.Call(http.MethodPost, "/admin-tokens", request, &created, func(w io.Writer) { fmt.Fprintln(w, created.Secret) })
}

// Run revokes a token.
func (v adminTokensRevoke) Run(c *ctl.Client) error {
	return c.Call(http.MethodDelete, "/admin-tokens/"+url.PathEscape(v.Name), nil, nil, ctl.PrintLine("revoked"))
}

// Run lists the roles.
func (adminTokensRoles) Run(c *ctl.Client) error {
	var list adminops.RoleList
	return c.Call(http.MethodGet, "/roles", nil, &list, func(w io.Writer) {
		fmt.Fprintln(w, "ROLE\tPERMISSIONS")
		for _, role := range list.Roles {
			fmt.Fprintf(w, "%s\t%s\n", role.Name, strings.Trim(fmt.Sprint(role.Permissions), "[]"))
		}
	})
}

// Run shows the status.
func (backupsStatus) Run(c *ctl.Client) error {
	var list adminops.BackupStatusList
	return c.Call(http.MethodGet, "/backups", nil, &list, func(w io.Writer) {
		fmt.Fprintln(w, "SERVICE\tDESTINATION\tLAST BACKUP\tBYTES\tVERIFIED\tERROR")
		for _, b := range list.Backups {
			fmt.Fprintf(w, "%s\t%s\t%s\t%d\t%s\t%s\n", b.Service, b.Destination, formatTimeOrNever(b.LastBackupAt), b.Bytes,
				formatTimeOrNever(b.VerifiedAt), strings.TrimSpace(b.Error+" "+b.VerifyError))
		}
	})
}

// Run requests a backup.
func (backupsCreate) Run(c *ctl.Client) error {
	return c.Call(http.MethodPost, "/backups", nil, nil, ctl.PrintLine("requested; `sotto ctl backups` shows the result"))
}

// Run prints the report.
func (v usageReport) Run(c *ctl.Client) error {
	query := "?" + url.Values{"from": {v.From}, "to": {v.To}}.Encode()
	if v.CSV {
		c.JSON = true // print the response as it is
		return c.Call(http.MethodGet, "/reports/usage.csv"+query, nil, nil, nil)
	}
	var report adminops.UsageReport
	return c.Call(http.MethodGet, "/reports/usage"+query, nil, &report, func(w io.Writer) {
		fmt.Fprintln(w, "DATE\tMEETINGS\tMINUTES\tPARTICIPANTS\tMINUTES\tCALLS\tMINUTES\tMESSAGES\tACTIVE USERS\tTURN BYTES")
		for _, d := range append(report.Days, adminops.UsageDay{Date: "total", Usage: report.Total}) {
			fmt.Fprintf(w, "%s\t%d\t%d\t%d\t%d\t%d\t%d\t%d\t%d\t%d\n", d.Date, d.Meetings, d.MeetingMinutes, d.Participants, d.ParticipantMinutes,
				d.Calls, d.CallMinutes, d.Messages, d.ActiveUsers, d.TURNBytes)
		}
	})
}

// Run acknowledges the rewinds of all databases.
func (acknowledgeRewind) Run(c *ctl.Client) error {
	return c.Call(http.MethodPost, "/health/acknowledge-rewind", nil, nil, ctl.PrintLine("acknowledged; the fault ends on all nodes within seconds"))
}
