package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/datadir"
	"github.com/sotto-edge/sotto/internal/token"
	"github.com/sotto-edge/sotto/internal/unixsock"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/ops"
	"github.com/sotto-edge/sotto/kms/wire"
)

// atKMS says which running KMS, and as whom.
type atKMS struct {
	location
	Ops         string `name:"ops-socket" help:"Its socket for operators [kms/ops.sock, in the data folder of the appliance]." placeholder:"PATH"`
	OfficerFile string `type:"existingfile" help:"File with the credential of an officer, for what the organisation decides. Taking access away from services needs none." placeholder:"FILE"`
}

// ask sends a request to a running KMS. An in of nil is a GET.
func (a atKMS) ask(env environment, path string, in, out any) error {
	socket := a.Ops
	if socket == "" {
		_, dir, err := a.load(env)
		if err != nil {
			return err
		}
		socket = datadir.KMSOpsSocket(datadir.KMS(dir))
	}
	method, body := http.MethodGet, io.Reader(nil)
	if in != nil {
		text, err := json.Marshal(in)
		if err != nil {
			return err
		}
		method, body = http.MethodPost, bytes.NewReader(text)
	}
	request, err := http.NewRequestWithContext(context.Background(), method, "http://kms/v1/"+path, body)
	if err != nil {
		return err
	}
	if a.OfficerFile != "" {
		text, err := os.ReadFile(a.OfficerFile)
		if err != nil {
			return err
		}
		request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(text)))
	}
	way := unixsock.Transport(socket)
	defer way.CloseIdleConnections()
	resp, err := way.RoundTrip(request)
	if dial := (*net.OpError)(nil); errors.As(err, &dial) {
		return fmt.Errorf("kms: no KMS answers at %s: does it run, and as this user? %w", socket, err)
	}
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }() // only read
	answer, err := io.ReadAll(io.LimitReader(resp.Body, 16<<20))
	if err != nil {
		return err
	}
	if resp.StatusCode != http.StatusOK {
		return errors.New(strings.TrimSpace(string(answer)))
	}
	return json.Unmarshal(answer, out)
}

// nothing is the answer to what has none.
type nothing struct{}

// kmsState shows what there is.
type kmsState struct {
	atKMS
	Resource *wire.URI `arg:"" optional:"" help:"A resource, such as kms://example.org/resources/…: what is known of its keys."`
}

// Run prints it as JSON, which people can read and programs, too.
func (c kmsState) Run(env environment) error {
	if c.Resource != nil {
		var m keyring.Metadata
		return errors.Join(c.ask(env, "look", ops.Deletion{Resource: *c.Resource}, &m), printJSON(env, m))
	}
	var s keyring.State
	if err := c.ask(env, "state", nil, &s); err != nil {
		return err
	}
	return printJSON(env, s)
}

type kmsRotate struct {
	atKMS
	Level    string    `arg:"" enum:"root,organisation,resource" help:"root: a new root key, which wraps the organisation's. organisation: a new key-encryption key, which wraps all keys. resource: a new current key for a space."`
	Resource *wire.URI `arg:"" optional:"" help:"Which resource."`
}

// Run rotates while the KMS serves. What is broken off goes on at its next start.
func (c kmsRotate) Run(env environment) error {
	r := ops.Rotation{Level: c.Level}
	if (c.Resource != nil) != (c.Level == "resource") {
		return errors.New("kms: rotate resource URI, or another level without one")
	}
	if c.Resource != nil {
		r.Resource = *c.Resource
	}
	var out ops.Rotated
	if err := c.ask(env, "rotate", r, &out); err != nil {
		return err
	}
	switch {
	case c.Resource != nil:
		fmt.Fprintf(env.out, "%s is its current key; older ones stay readable\n", out.Current)
	case out.Damaged > 0:
		fmt.Fprintf(env.out, "a new key is in use; %d keys are wrapped by it. %d do not open and stay under the old one: the log names them\n", out.Wrapped, out.Damaged)
	default:
		fmt.Fprintf(env.out, "a new key is in use; %d keys are wrapped by it, the old one is gone\n", out.Wrapped)
	}
	return nil
}

type kmsDeletion struct {
	Ask    kmsDeletionAsk    `cmd:"" help:"Ask for the keys of a resource to be deleted. Nothing happens until another officer agrees."`
	Agree  kmsDeletionAgree  `cmd:"" help:"Agree: the keys are disabled at once, and destroyed after the days that were asked for."`
	Cancel kmsDeletionCancel `cmd:"" help:"Take a deletion back, as long as the keys are there."`
}

type (
	ofResource struct {
		atKMS
		Resource wire.URI `arg:"" help:"The resource, such as kms://example.org/resources/…"`
	}
	kmsDeletionAsk struct {
		ofResource
		Days int `default:"30" help:"How long the keys wait, disabled: 7 to 30 days."`
	}
	kmsDeletionAgree  struct{ ofResource }
	kmsDeletionCancel struct{ ofResource }
)

// Run asks.
func (c kmsDeletionAsk) Run(env environment) error {
	return c.ask(env, "deletions", ops.Deletion{Resource: c.Resource, Days: c.Days}, &nothing{})
}

// Run agrees.
func (c kmsDeletionAgree) Run(env environment) error {
	var d keyring.Deletion
	if err := c.ask(env, "deletions/agree", ops.Deletion{Resource: c.Resource}, &d); err != nil {
		return err
	}
	fmt.Fprintf(env.out, "disabled; destroyed on %s unless somebody takes it back\n", d.Due.Format(time.RFC3339))
	return nil
}

// Run takes it back.
func (c kmsDeletionCancel) Run(env environment) error {
	return c.ask(env, "deletions/cancel", ops.Deletion{Resource: c.Resource}, &nothing{})
}

type kmsConsent struct {
	atKMS
	Type    string `arg:"" help:"media, documents, api, index, ediscovery, calendar, interop or assistant."`
	Allowed string `arg:"" enum:"on,off" help:"on or off."`
}

// Run consents, or no more.
func (c kmsConsent) Run(env environment) error {
	var now ops.Consent
	if err := c.ask(env, "consents", ops.Consent{Type: keyring.Service(c.Type), Allowed: c.Allowed == "on"}, &now); err != nil {
		return err
	}
	switch {
	case now.Allowed:
		fmt.Fprintf(env.out, "services of type %s may have keys\n", c.Type)
	case c.Allowed == "on":
		fmt.Fprintf(env.out, "asked for; services of type %s may have keys when another officer says the same\n", c.Type)
	default:
		fmt.Fprintf(env.out, "services of type %s have no more keys\n", c.Type)
	}
	return nil
}

type kmsServices struct {
	List   kmsServicesList   `cmd:"" default:"withargs" help:"The accounts there are."`
	Add    kmsServicesAdd    `cmd:"" help:"Ask for a plaintext service to be let in. Nothing happens until another officer agrees."`
	Agree  kmsServicesAgree  `cmd:"" help:"Agree: it is let in."`
	Remove kmsServicesRemove `cmd:"" help:"Let a service in no more. That takes no officer."`
}

type (
	kmsServicesList struct{ atKMS }
	kmsServicesAdd  struct {
		atKMS
		Name    string `arg:"" help:"What the audit calls it."`
		Type    string `required:"" help:"media, documents, api, index, ediscovery, calendar, interop or assistant."`
		KeyFile string `required:"" placeholder:"FILE" help:"File of its key, for the service alone; made if it is not there."`
	}
	kmsServicesAgree struct {
		atKMS
		Name string `arg:"" help:"Which one."`
		Key  string `arg:"" help:"Its public key, as the officer who has asked says it."`
	}
	kmsServicesRemove struct {
		atKMS
		Name string `arg:"" help:"Which one."`
	}
)

// Run lists the accounts.
func (c kmsServicesList) Run(env environment) error {
	return list(c.atKMS, env, "services", "NAME\tTYPE\tASKED BY\tAGREED BY\tSINCE\tKEY", func(a keyring.Account) string {
		return fmt.Sprintf("%s\t%s\t%s\t%s\t%s\t%s", a.Name, a.Type, a.Officer, cmp.Or(a.Agreed, "nobody yet"), a.At.Format(time.RFC3339), shown(a.Key))
	})
}

// shown is how officers tell each other a public key.
func shown(key ed25519.PublicKey) string { return base64.StdEncoding.EncodeToString(key) }

// Run asks for an account. The KMS learns the public half of the key.
func (c kmsServicesAdd) Run(env environment) error {
	seed, err := token.LoadSeed(c.KeyFile)
	if err != nil {
		return err
	}
	key := token.NewSigner(seed).Public()
	if err := c.ask(env, "services", keyring.Account{Name: c.Name, Type: keyring.Service(c.Type), Key: key}, &nothing{}); err != nil {
		return err
	}
	fmt.Fprintf(env.out, "asked for; it is let in when another officer agrees:\n  sotto kms services agree %s %s -officer-file FILE\n", c.Name, shown(key))
	return nil
}

// Run agrees to the account with that key and no other: who has asked could have put his own in its place meanwhile.
func (c kmsServicesAgree) Run(env environment) error {
	key, err := base64.StdEncoding.DecodeString(c.Key)
	if err != nil {
		return fmt.Errorf("kms: %q is no key: `sotto kms services add` has printed it, and `sotto kms services` has it, too", c.Key)
	}
	return c.ask(env, "services/agree", keyring.Account{Name: c.Name, Key: key}, &nothing{})
}

// Run removes an account and ends its sessions.
func (c kmsServicesRemove) Run(env environment) error {
	return c.ask(env, "services/remove", ops.Named{Name: c.Name}, &nothing{})
}

type kmsOfficers struct {
	List   kmsOfficersList   `cmd:"" default:"withargs" help:"Who decides for the organisation."`
	Add    kmsOfficersAdd    `cmd:"" help:"Name an officer, and print the credential, once. The first two need none; then officers name them."`
	Remove kmsOfficersRemove `cmd:"" help:"Take it back."`
}

type (
	kmsOfficersList struct{ atKMS }
	kmsOfficersAdd  struct {
		atKMS
		Name string `arg:"" help:"What the audit calls him or her."`
	}
	kmsOfficersRemove struct {
		atKMS
		Name string `arg:"" help:"Whom."`
	}
)

// Run lists the officers.
func (c kmsOfficersList) Run(env environment) error {
	return list(c.atKMS, env, "officers", "NAME\tNAMED BY\tSINCE", func(o keyring.Officer) string {
		return fmt.Sprintf("%s\t%s\t%s", o.Name, cmp.Or(o.Added, ops.Operator), o.At.Format(time.RFC3339))
	})
}

// Run names an officer.
func (c kmsOfficersAdd) Run(env environment) error {
	var made ops.Named
	if err := c.ask(env, "officers", ops.Named{Name: c.Name}, &made); err != nil {
		return err
	}
	fmt.Fprintln(env.out, made.Credential)
	return nil
}

// Run takes it back.
func (c kmsOfficersRemove) Run(env environment) error {
	return c.ask(env, "officers/remove", ops.Named{Name: c.Name}, &nothing{})
}

// list prints what a running KMS has of something, a line for each.
func list[T any](at atKMS, env environment, path, head string, line func(T) string) error {
	var all []T
	if err := at.ask(env, path, nil, &all); err != nil {
		return err
	}
	w := tabwriter.NewWriter(env.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, head)
	for _, one := range all {
		fmt.Fprintln(w, line(one))
	}
	return w.Flush()
}
