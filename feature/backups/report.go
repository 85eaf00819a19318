package backups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/control/trial"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// consequences says what an installation lacks without the backup of a part.
var consequences = map[string]string{
	"kms":                 "no message can be read",
	"identity":            "all accounts are lost",
	"sip":                 "trunks, routes, phone accounts and call records are lost",
	"content":             "search, DLP and the other content services are off until they are enabled again, and the DLP providers are lost",
	"recorder":            "recording ends a meeting's end-to-end encryption until the connector's new key is approved",
	"streaming":           "streaming ends a meeting's end-to-end encryption until the connector's new key is approved",
	"captions":            "the captions connector is off until its new key is approved",
	"inbound":             "with a KMS on another machine, incoming webhooks fail until the service's new key is approved",
	supervisor.Recordings: "they are listed without their files",
}

// reportDefect prints a warning that also fails a verification.
func (r *restorer) reportDefect(format string, args ...any) {
	r.defects++
	fmt.Fprintf(r.out, "warning: "+format+"\n", args...)
}

// reportMissing only warns of keys and recordings if the backups were not made as a set with them.
// Scripts that back up each database with its own command then still verify.
func (r *restorer) reportMissing(t Target) {
	if t.hasDatabase() || !r.set.Alone && slices.Contains(r.set.Parts, t.Name) {
		r.defects++
	}
	if !r.cfg.Verify && !t.hasDatabase() && t.hasFiles() {
		fmt.Fprintf(r.out, "note: the set has no backup of %q, so its keys in %s were kept; `sotto doctor` checks their approval\n", t.Name, t.Dir)
		return
	}
	fmt.Fprintf(r.out, "warning: the set has no backup of %q: %s\n", t.Name, cmp.Or(consequences[t.Name], "its data is lost"))
}

func (r *restorer) findJob(service string) *restoreJob {
	if i := slices.IndexFunc(r.jobs, func(j *restoreJob) bool { return j.target.Name == service }); i >= 0 {
		return r.jobs[i]
	}
	return nil
}

// reportSet names what the set lacks, and what a restore of it undoes.
func (r *restorer) reportSet(targets []Target) {
	core := r.findJob(supervisor.Core)
	if core == nil {
		return
	}
	made := core.staged.Manifest.Made
	if r.cfg.FromDestination() {
		r.reportLaterSet()
		r.reportParts(targets, made)
		r.reportConfiguration(cmp.Or(r.findJob(kmsName), core))
	} else if len(r.set.Parts) > 0 {
		fmt.Fprintf(r.out, "note: this file has only the appliance, and not %q\n", r.set.Parts)
	}
	if r.set.Recordings > 0 {
		fmt.Fprintf(r.out, "warning: %d recordings are not in the backup, because backup.recordings was off\n", r.set.Recordings)
	}
	if trial.IsCopy(core.target.Dir) {
		return
	}
	fmt.Fprintf(r.out, "warning: a restore loses all changes after %s. Members who were removed from a space since then are back and can read new messages: "+
		"remove them again. Meeting links that were replaced and rooms that were closed since then work again: have their owners repeat that. "+
		"Also repeat later deactivations, revocations and legal holds\n", formatTime(made))
}

// reportRewinds names the earlier backups that have changes which the part's database has lost since.
func (r *restorer) reportRewinds(j *restoreJob) {
	if j.catalog == nil {
		return
	}
	for last, at := range j.catalog.findLost(j.inventory.Rewinds) {
		fmt.Fprintf(r.out, "warning: the data of %s went back in time before %s was made, and lost changes that %s has. "+
			"To get those instead of all later ones, repeat the restore with `--at %s`\n", j.target.kind().Title(), j.file, last, formatTime(at))
	}
}

// reportLaterSet reports that the services have written a set without the appliance. That fails a
// verification unless the KMS's part names the appliance's last backup, which reportReplay then checks.
func (r *restorer) reportLaterSet() {
	hasLaterSet := func(service string) bool {
		j := r.findJob(service)
		if j == nil || r.window.core.IsZero() {
			return false
		}
		previous, _ := j.catalog.findBefore(j.file.Made)
		return previous.Made.After(r.window.core)
	}
	if !hasLaterSet(kmsName) {
		return
	}
	// The KMS alone also backs up twice after a late service.
	if r.trust != nil && r.trust.Signed[supervisor.Core].File == "" && hasLaterSet(string(datadir.KindIdentity)) {
		r.defects++
	}
	fmt.Fprintf(r.out, "warning: the appliance has no backup after %s, but the KMS has several: later ones may have failed or been removed\n",
		formatTime(r.window.core))
}

func (r *restorer) reportParts(targets []Target, made time.Time) {
	expected := slices.Clone(r.set.Parts)
	for _, t := range targets {
		if t.enabled && !slices.Contains(expected, t.Name) {
			expected = append(expected, t.Name)
		}
	}
	for _, part := range expected {
		i := slices.IndexFunc(targets, func(t Target) bool { return t.Name == part })
		switch j := r.findJob(part); {
		case part == supervisor.Recordings: // restoreRecordings reports them
		case i < 0:
			r.reportDefect("the appliance also ran %q, which is skipped because this configuration does not", part)
		case j == nil:
			r.reportMissing(targets[i])
		case !j.staged.Manifest.Made.Before(made):
		case part == kmsName:
			if r.set.SigningKey != nil && !r.set.Alone {
				r.defects++
			}
			fmt.Fprintf(r.out, "warning: the backup of the KMS is %v older than the appliance's: keys that were created in between are lost\n",
				made.Sub(j.staged.Manifest.Made).Round(time.Millisecond))
		default:
			if r.set.SigningKey != nil && !r.set.Alone && j.target.hasDatabase() && (r.set.Node == "" || !j.target.optional) {
				r.defects++ // the KMS would have waited for this part
			}
			fmt.Fprintf(r.out, "warning: the backup of %q is older than the set: its changes after %s are lost\n", part, formatTime(j.staged.Manifest.Made))
		}
	}
	if r.set.Parts == nil {
		fmt.Fprintln(r.out, "warning: this backup does not list its services. Earlier releases did not back up the keys of content services and connectors, "+
			"DLP providers or recordings; `sotto doctor` names what needs approval again")
	}
}

func (r *restorer) reportConfiguration(carrier *restoreJob) {
	switch c, err := readConfiguration(carrier.staged, r.identities); {
	case err != nil:
		r.reportDefect("%v", err)
	case c == nil:
		fmt.Fprintln(r.out, "note: the set has no configuration file")
	default:
		printOmitted(c.Omitted, r.out)
		r.reportPassfiles(*c, carrier.sealKey)
	}
}

// ReportSeparateServices warns of a KMS or an identity service that the node uses, and does not back up.
func (n Node) ReportSeparateServices(out io.Writer) {
	const warning = "warning: the set and the recovery kit lack %s. Back it up on its own machine with --backup-key and --backup-to%s\n"
	const keepSeal = ", and keep its seal key"
	if kms := n.Config.KMS; kms.PilotStage != "" {
		fmt.Fprintf(out, warning, "the new KMS of kms.pilot_stage, without which its spaces and recordings cannot be read", keepSeal)
	} else if kms.Socket != "" || kms.RelayTokenFile != "" {
		fmt.Fprintf(out, warning, "the separate KMS, without which no message can be read", keepSeal)
	}
	if n.Config.Identity.RelayTokenFile != "" {
		fmt.Fprintf(out, warning, "the separate identity service, which has all accounts", "")
	}
}

// reportOtherNodes names the keys that only another node's part has, such as that of a content service
// which was enabled on one node.
func (r *restorer) reportOtherNodes(ctx context.Context, restored *restoreJob) {
	for _, c := range restored.otherNodes {
		j := r.planJob(ctx, restored.target, c)
		j.cfg.Verify = true
		var omitted []string
		err := j.stage(ctx, r.identities)
		if err == nil {
			omitted = slices.DeleteFunc(j.staged.Files(), func(name string) bool { return slices.Contains(restored.staged.Files(), name) })
		}
		if errors.Join(err, j.close()) != nil {
			fmt.Fprintf(r.out, "warning: cannot read the backup in %q, which may have further keys\n", c.dir)
		} else if len(omitted) > 0 {
			fmt.Fprintf(r.out, "warning: the %s service of node %q also had %q, which this restore omits. "+
				"To add them, stop Sotto and repeat the command with --node %[2]q and without --force\n", j.target.Name, c.node, omitted)
		}
	}
}
