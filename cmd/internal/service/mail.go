package service

import (
	"strconv"

	"github.com/sotto-edge/sotto/control/config"
)

// MailFlags are the mail flags of the identity service. They convert to config.Mail.
type MailFlags struct {
	Server           string   `help:"SMTP server for all organizations. If unset, mail can be configured in the console." placeholder:"HOST:PORT"`
	Security         string   `default:"starttls" enum:"starttls,tls,none" help:"Encryption of SMTP: starttls, tls, or on loopback none."`
	Username         string   `help:"User name for SMTP authentication." placeholder:"NAME"`
	PasswordFile     string   `help:"File with the password of --mail-username." placeholder:"FILE"`
	RootsFile        string   `help:"CA certificates (PEM) of the SMTP server (default: the system's)." placeholder:"FILE"`
	From             string   `help:"Sender address. Required by --mail-server." placeholder:"ADDRESS"`
	Language         string   `default:"en" enum:"en,ja" help:"Default language of mail: en or ja."`
	SelfServiceReset bool     `help:"Let members request a password reset link at sign-in."`
	AlertsTo         []string `help:"Recipient of alerts. Repeatable." placeholder:"ADDRESS"`
	AlertUsername    string   `kong:"-"` // only the appliance uses these two
	AlertPassword    string   `kong:"-"`
}

func listMailFlags(cfg config.Config) (flags []string) {
	if cfg.Server.URL != "" {
		flags = append(flags, "--mail-link-url="+cfg.Server.URL)
	}
	m := cfg.Mail
	if m.Server == "" {
		return flags
	}
	for _, to := range m.AlertsTo {
		flags = append(flags, "--mail-alerts-to="+to)
	}
	return append(flags, "--mail-server="+m.Server, "--mail-security="+m.Security, "--mail-username="+m.Username, "--mail-password-file="+m.PasswordFile,
		"--mail-roots-file="+m.RootsFile, "--mail-from="+m.From, "--mail-language="+m.Language, "--mail-self-service-reset="+strconv.FormatBool(m.SelfServiceReset))
}
