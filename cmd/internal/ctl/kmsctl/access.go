package kmsctl

import (
	"cmp"
	"crypto/ed25519"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"text/tabwriter"
	"time"

	"github.com/sotto-edge/sotto/control/exposure"
	"github.com/sotto-edge/sotto/internal/auth/connectorcert"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/ops"
)

type kmsConsent struct {
	Flags
	Type    string `arg:"" help:"Service type: media, documents, api, index, ediscovery, calendar, caldav, interop, xmpp, assistant, summarizer, archive or dlp; mail, for mail into spaces; or a connector, which fetches no keys: recorder, telephone, streaming or captions. Sotto's own calendar connector is caldav, and its assistant summarizer."`
	Allowed string `arg:"" enum:"on,off" help:"on grants access, off revokes it."`
}

// Run grants or revokes consent.
func (c kmsConsent) Run(env Environment) error {
	var now ops.Consent
	if err := c.Call(env, "consents", ops.Consent{Type: keyring.Service(c.Type), Allowed: c.Allowed == "on"}, &now); err != nil {
		return err
	}
	privilege := "key access"
	if connectorcert.IsType(c.Type) {
		privilege = "access to connector certificates"
	} else if c.Type == string(keyring.Mail) {
		privilege = "the keys of mail addresses"
	} else if c.Type == string(keyring.Summarizer) {
		privilege = "the keys of requests to the assistant"
	} else if c.Type == string(keyring.Assistant) {
		defer fmt.Fprintf(env.Stdout, "this does not affect Sotto's own assistant; for that, run `sotto kms consent summarizer %s`\n", c.Allowed)
	}
	switch {
	case now.Allowed:
		fmt.Fprintf(env.Stdout, "services of type %s now have %s\n", c.Type, privilege)
	case c.Allowed == "on":
		fmt.Fprintf(env.Stdout, "requested; services of type %s get %s when another officer runs the same command\n", c.Type, privilege)
	default:
		fmt.Fprintf(env.Stdout, "services of type %s no longer have %s\n", c.Type, privilege)
	}
	return nil
}

type kmsServices struct {
	List   kmsServicesList   `cmd:"" default:"withargs" help:"List service accounts."`
	Add    kmsServicesAdd    `cmd:"" help:"Request an account for a plaintext service. A second officer must approve it."`
	Agree  kmsServicesAgree  `cmd:"" help:"Approve a requested service account."`
	Remove kmsServicesRemove `cmd:"" help:"Remove a service account. Requires no officer."`
}

type (
	kmsServicesList struct{ Flags }
	kmsServicesAdd  struct {
		Flags
		Name      string `arg:"" help:"Name of the service in the audit log."`
		Type      string `required:"" help:"Service type: media, documents, api, index, ediscovery, calendar, caldav, interop, xmpp, assistant, summarizer, archive or dlp; inbound, which fetches only the keys of webhooks; or a connector, which fetches no keys: recorder, telephone, streaming or captions. Sotto's own calendar connector is caldav, and its assistant summarizer."`
		KeyFile   string `required:"" placeholder:"FILE" help:"File with the service's private key; give it only to the service. A connector's must exist. For other types it is created in an existing directory."`
		CreateKey bool   `help:"Create the key file and its directory if necessary, also for a connector."`
	}
	kmsServicesAgree struct {
		Flags
		Name string `arg:"" help:"Name of the service."`
		Key  string `arg:"" help:"Public key of the service, as obtained from the requesting officer."`
	}
	kmsServicesRemove struct {
		Flags
		Name string `arg:"" help:"Name of the service."`
	}
)

// Run lists the accounts.
func (c kmsServicesList) Run(env Environment) error {
	return printKMSTable(c.Flags, env, "services", "NAME\tTYPE\tREQUESTED BY\tAPPROVED BY\tSINCE\tKEY", func(a keyring.Account) string {
		return fmt.Sprintf("%s\t%s\t%s\t%s\t%s\t%s", a.Name, a.Type, a.Officer, cmp.Or(a.Agreed, "(pending)"), a.At.Format(time.RFC3339), FormatPublicKey(a.Key))
	})
}

// FormatPublicKey returns the form in which officers exchange a public key.
func FormatPublicKey(key ed25519.PublicKey) string { return base64.StdEncoding.EncodeToString(key) }

// Run requests an account. Only the public key is sent to the KMS.
func (c kmsServicesAdd) Run(env Environment) error {
	if _, err := os.Stat(c.KeyFile); errors.Is(err, os.ErrNotExist) {
		if _, err := os.Stat(filepath.Dir(c.KeyFile)); !c.CreateKey && (err != nil || connectorcert.IsType(c.Type)) {
			return fmt.Errorf("kms: %s does not exist; the package keeps the services' keys under /var/lib/sotto-services, and --create-key makes a new one", c.KeyFile)
		}
		fmt.Fprintf(env.Stderr, "creating a new key in %s\n", c.KeyFile)
	}
	seed, err := secretfile.LoadSeed(c.KeyFile)
	if err != nil {
		return err
	}
	if stored, _ := os.ReadFile(c.KeyFile); !secretfile.IsEncrypted(stored) {
		exposure.Warn(env.Stderr, "the service's key", c.KeyFile)
	}
	key := token.NewSigner(seed).Public()
	if err := c.Call(env, "services", keyring.Account{Name: c.Name, Type: keyring.Service(c.Type), Key: key}, &empty{}); err != nil {
		return err
	}
	if stored, err := c.findAccount(env, c.Name); err != nil {
		return err
	} else if stored.Agreed != "" {
		fmt.Fprintf(env.Stdout, "%s is approved with the key %s\n", c.Name, FormatPublicKey(key))
		return nil
	}
	fmt.Fprintf(env.Stdout, "requested; another officer must approve the account with:\n  sotto kms services agree %s %s -officer-file FILE\n", c.Name, FormatPublicKey(key))
	return nil
}

// Run approves the account only if it has the given key, because the requesting officer could have
// replaced the key in the meantime.
func (c kmsServicesAgree) Run(env Environment) error {
	key, err := base64.StdEncoding.DecodeString(c.Key)
	if err != nil {
		return fmt.Errorf("kms: invalid public key %q; use the key printed by `sotto kms services add` or `sotto kms services list`", c.Key)
	}
	return c.Call(env, "services/agree", keyring.Account{Name: c.Name, Key: key}, &empty{})
}

// Run removes an account and ends its sessions.
func (c kmsServicesRemove) Run(env Environment) error {
	return c.Call(env, "services/remove", ops.Named{Name: c.Name}, &empty{})
}

type kmsOfficers struct {
	List   kmsOfficersList   `cmd:"" default:"withargs" help:"List officers."`
	Add    kmsOfficersAdd    `cmd:"" help:"Add an officer and print the credential, which is shown only once. After the first two, adding one requires an officer's credential."`
	Remove kmsOfficersRemove `cmd:"" help:"Remove an officer."`

	RequireTwo kmsRequireTwo `cmd:"" help:"End single-administrator mode permanently: add an independent officer and print the credential. Requires an officer."`
}

type (
	kmsOfficersList struct{ Flags }
	kmsOfficersAdd  struct {
		Flags
		Name string `arg:"" help:"Name of the officer in the audit log."`

		SingleAdministrator bool `help:"Let one officer make every decision that otherwise needs two. Only with the first officer."`
	}
	kmsRequireTwo struct {
		Flags
		Name string `arg:"" help:"Name of the second officer in the audit log."`
	}
	kmsOfficersRemove struct {
		Flags
		Name string `arg:"" help:"Name of the officer."`
	}
)

// Run lists the officers.
func (c kmsOfficersList) Run(env Environment) error {
	return printKMSTable(c.Flags, env, "officers", "NAME\tADDED BY\tSINCE", func(o keyring.Officer) string {
		return fmt.Sprintf("%s\t%s\t%s", o.Name, cmp.Or(o.Added, ops.Operator), o.At.Format(time.RFC3339))
	})
}

// Run adds an officer.
func (c kmsOfficersAdd) Run(env Environment) error {
	if !c.SingleAdministrator {
		return c.appointOfficer(env, "officers", c.Name)
	}
	err := c.appointOfficer(env, "officers/single", c.Name)
	if err == nil {
		fmt.Fprintln(env.Stderr, "Single-administrator mode: whoever has this credential can, alone, let a service read every message\n"+
			"and recording, and delete keys. `sotto kms officers require-two NAME` ends the mode.")
	}
	return err
}

// Run ends single-administrator mode.
func (c kmsRequireTwo) Run(env Environment) error {
	err := c.appointOfficer(env, "officers/require-two", c.Name)
	if err == nil {
		fmt.Fprintln(env.Stderr, "The first officer's credential and the recovery kit remain valid. If an administrator has seen them,\n"+
			"replace the seal key and the kit: see the hardening checklist in docs/security.md.")
	}
	return err
}

func (f Flags) appointOfficer(env Environment, path, name string) error {
	var added ops.Named
	if err := f.Call(env, path, ops.Named{Name: name}, &added); err != nil {
		return err
	}
	fmt.Fprintln(env.Stdout, added.Credential)
	exposure.Warn(env.Stderr, "the credential", exposure.Stdout)
	return nil
}

// Run removes an officer.
func (c kmsOfficersRemove) Run(env Environment) error {
	return c.Call(env, "officers/remove", ops.Named{Name: c.Name}, &empty{})
}

// printKMSTable fetches a list from the KMS and prints one line for each element.
func printKMSTable[T any](flags Flags, env Environment, path, header string, line func(T) string) error {
	var all []T
	if err := flags.Call(env, path, nil, &all); err != nil {
		return err
	}
	w := tabwriter.NewWriter(env.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, header)
	for _, element := range all {
		fmt.Fprintln(w, line(element))
	}
	return w.Flush()
}
