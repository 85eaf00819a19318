package backups

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/backup"
)

// verifySignature reports whether a staged part is signed with a key of its service.
func (l *trustList) verifySignature(j *restoreJob) bool {
	keys := []string{l.Signed[j.target.Name].Key}
	for _, s := range l.Signers {
		keys = append(keys, s.Keys[j.target.Name])
	}
	return slices.ContainsFunc(keys, func(text string) bool {
		key, err := hex.DecodeString(text)
		return err == nil && j.staged.IsSignedBy(key)
	})
}

// findLastPart returns the last backup of the job's service that the KMS knew of, if the catalog has it.
func (l *trustList) findLastPart(j *restoreJob) (backup.Name, bool) {
	name, ok := backup.ParseName(l.Signed[j.target.Name].File)
	return name, ok && slices.Contains(j.catalog.names, name)
}

// requiresSignature reports whether an earlier release or a standalone service cannot have made the
// part. It ignores the part's content, which a forger chooses.
func (l *trustList) requiresSignature(j *restoreJob) bool {
	if !j.target.hasDatabase() || j.catalog.node != "" {
		return slices.Contains(signingServices, j.target.Name)
	}
	_, signs := l.Signed[j.target.Name]
	if l.Shared && j.target.allowsNodeDatabase() { // the KMS may have seen the backups of another database
		_, signs = l.findLastPart(j)
	}
	return signs
}

// lacksNode reports whether the name may be that of a cluster node that has not run the KMS.
func (l *trustList) lacksNode(name string) bool {
	return l.Shared && name != "" && !slices.ContainsFunc(l.Signers, func(s signer) bool { return s.Node == name })
}

// admitPart authenticates a staged part, and either adds it to the jobs or closes it.
func (r *restorer) admitPart(ctx context.Context, j *restoreJob, unused bool) error {
	var doubt string
	switch {
	case r.trust == nil:
		doubt = "this restore has no backup of the KMS that lists signing keys"
	case r.trust.verifySignature(j):
		if !r.cfg.hasSealKey() {
			doubt = "it matches the backup of the KMS, but there is no seal key to check that"
		}
	case !r.trust.requiresSignature(j):
		doubt = "the KMS knew of no signed backup of that part, as before or during an upgrade"
	case r.trust.lacksNode(r.cfg.Node):
		doubt = "that node had not run the KMS"
	default:
		return r.refusePart(ctx, j, unused)
	}
	if doubt != "" && r.cfg.kit.Signed && !r.cfg.AllowUnauthenticated {
		return j.refuseUnauthenticated(doubt, unused, r.out)
	}
	if r.addJob(j); doubt == "" {
		fmt.Fprintf(r.out, "%s is authenticated\n", j.name)
	} else {
		fmt.Fprintf(r.out, "warning: cannot authenticate %s: %s. Use it only if you trust its storage\n", j.name, doubt)
	}
	r.reportRenaming(j)
	r.reportReplay(j)
	return nil
}

// refuseUnauthenticated closes a part that only an installation without signatures would have. Deleting
// the later sets is enough to select such a part.
func (j *restoreJob) refuseUnauthenticated(doubt string, unused bool, out io.Writer) error {
	const remedy = "If you trust its storage, pass --allow-unauthenticated"
	err := j.asOwner(j.close)
	if !unused {
		return errors.Join(err, fmt.Errorf("restore: cannot authenticate %s: %s. The recovery kit requires signed backups, "+
			"so no data was restored. %s", j.name, doubt, remedy))
	}
	fmt.Fprintf(out, "warning: skipping %s, which cannot be authenticated; the service is turned off. %s\n", j.name, remedy)
	return err
}

// reportRenaming reports a part whose name has another time than its manifest. Names select the set, and
// are not signed.
func (r *restorer) reportRenaming(j *restoreJob) {
	if made := j.staged.Manifest.Made; r.trust != nil && !j.file.Made.IsZero() && !made.Equal(j.file.Made) {
		r.reportDefect("%s was renamed or replaced: it holds the state of %s", j.name, formatTime(made))
	}
}

// reportReplay reports a part that is older than one that the KMS knew of.
func (r *restorer) reportReplay(j *restoreJob) {
	if r.trust == nil || j.catalog.node != "" { // the KMS may have seen another node's
		return
	}
	if last, _ := r.trust.findLastPart(j); j.staged.Manifest.Made.Before(last.Made) && !last.Made.After(r.window.kms) {
		r.reportDefect("%s holds an earlier state than %s, which was removed or replaced", j.name, last)
	}
}

// refusePart closes a part that has failed authentication. It returns an error unless the restore can do
// without it.
func (r *restorer) refusePart(ctx context.Context, j *restoreJob, unused bool) error {
	if err := j.asOwner(j.close); err != nil {
		return err
	}
	const reason = "is not signed with a key that the KMS's backup lists, and may be forged"
	// A replacement machine has new keys, which the KMS lists only from its next backup on.
	isLater := j.file.Made.After(r.trustTime)
	earlier, hasEarlier := j.catalog.findBefore(r.trustTime.Add(time.Second))
	switch last, found := r.trust.findLastPart(j); {
	case r.trust.lacksNode(j.catalog.node):
		fmt.Fprintf(r.out, "warning: skipping %s, which cannot be authenticated, because that node had not run the KMS; "+
			"if it is yours and you trust the storage, restore it with --node %q\n", j.name, j.catalog.node)
	case isLater && (hasEarlier || j.target.optional):
		fmt.Fprintf(r.out, "warning: ignoring %s, which is later than the KMS's backup and not signed with a key in it\n", j.name)
		if hasEarlier {
			return r.stageInstead(ctx, j, earlier)
		}
	case found && j.file != last && !last.Made.After(r.trustTime):
		r.reportDefect("%s %s; trying %s instead", j.name, reason, last)
		return r.stageInstead(ctx, j, last)
	case unused:
		fmt.Fprintf(r.out, "warning: skipping %s, which %s; the service is turned off\n", j.name, reason)
	default:
		return fmt.Errorf("restore: %s %s; %s", j.name, reason, j.catalog.suggestEarlier(j.file.Made))
	}
	return nil
}

func (r *restorer) stageInstead(ctx context.Context, refused *restoreJob, name backup.Name) error {
	j := r.planFile(ctx, refused.target, refused.catalog, name)
	j.otherNodes = refused.otherNodes
	return r.stageJobs(ctx, []*restoreJob{j})
}

func (r *restorer) adoptTrustList(kms *restoreJob) {
	r.trust, r.trustTime = kms.inventory.Trust, kms.staged.Manifest.Made
	r.reportRenaming(kms)
}

// fetchTrustList reads the newest backup of the KMS, if there is one, without restoring it.
func (r *restorer) fetchTrustList(ctx context.Context, targets []Target) error {
	i := slices.IndexFunc(targets, Target.isKMS)
	if i < 0 {
		return nil
	}
	c, err := r.openCatalog(ctx, kmsName, kmsName)
	if errors.Is(err, errNoBackup) || errors.Is(err, errTooLate) {
		return nil
	} else if err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	j := r.planJob(ctx, targets[i], c)
	j.cfg.Verify = true
	if err = j.stage(ctx, r.identities); err == nil {
		r.adoptTrustList(j)
	}
	return errors.Join(err, j.close())
}
