package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// window is the span of a set: from the appliance's backup to that of the KMS.
type window struct {
	core, kms time.Time // zero: there is no such scheduled backup
}

// selectPart returns the backup of a service that fits the set best, among names that are sorted newest
// first. That is the last one within the window, or else the first after it, or else the last before it.
func (w window) selectPart(names []backup.Name) backup.Name {
	switch i := slices.IndexFunc(names, func(n backup.Name) bool { return w.kms.IsZero() || !n.Made.After(w.kms) }); {
	case len(names) == 0: // a manual backup
		return backup.Name{}
	case i < 0:
		return names[len(names)-1]
	case i > 0 && names[i].Made.Before(w.core):
		return names[i-1]
	default:
		return names[i]
	}
}

// planDatabases selects the backups of the targets that have one database for all nodes.
func (r *restorer) planDatabases(ctx context.Context, targets []Target) (jobs []*restoreJob, _ error) {
	catalogs := map[string]*catalog{}
	for i, t := range targets {
		if !t.hasDatabase() || i > 0 && t.allowsNodeDatabase() {
			continue
		}
		dir := t.locateBackups(t.node)
		c, err := r.openCatalog(ctx, t.Name, dir)
		if dir != t.Name && (errors.Is(err, errNoBackup) || errors.Is(err, errTooLate)) { // from before the node joined or was upgraded
			c, err = r.openCatalog(ctx, t.Name, t.Name)
		}
		switch {
		case err == nil:
			catalogs[t.Name] = c
		case t.optional && (errors.Is(err, errNoBackup) || errors.Is(err, errTooLate)):
		case errors.Is(err, errNoBackup) && i > 0:
			return nil, fmt.Errorf("%w; if the appliance did not run %s, pass its configuration with --config", err, t.kind().Title())
		default:
			return nil, err
		}
	}
	if c := catalogs[kmsName]; c != nil {
		r.window.kms = r.window.selectPart(c.names).Made
	}
	if c := catalogs[supervisor.Core]; c != nil && len(c.names) > 0 {
		if r.window.core = r.window.selectPart(c.names).Made; r.window.core.Before(c.names[0].Made) {
			fmt.Fprintf(r.out, "warning: ignoring the appliance's backups up to %s, because the KMS has none after %s and would lack their keys\n",
				c.names[0], formatTime(r.window.kms))
		}
	}
	var takeover time.Time
	var replaced []string
	for _, t := range targets {
		c := catalogs[t.Name]
		if c == nil {
			continue
		}
		if r.cfg.At.IsZero() {
			began, err := c.findTakeover(ctx, r.window.selectPart(c.names))
			if err != nil {
				return nil, err
			}
			if !began.IsZero() {
				replaced = append(replaced, t.Name)
				if takeover.IsZero() || began.Before(takeover) {
					takeover = began
				}
			}
		}
		jobs = append(jobs, r.planJob(ctx, t, c))
	}
	if !takeover.IsZero() {
		return nil, fmt.Errorf("%s: %w", strings.Join(replaced, ", "), explainTakeover(takeover))
	}
	return jobs, nil
}

func explainTakeover(began time.Time) error {
	return fmt.Errorf("the newest backups are of another installation than those before them, perhaps of an empty one that started after a loss: "+
		"pass `--at %s` for the earlier installation, or `--at %s` for the later one", formatTime(began.Add(-time.Second)), formatTime(time.Now()))
}

// checkTakeover refuses a node part whose database has replaced another. It only warns of new keys, which can
// be approved, and of a cluster node's own database, because nodes are replaced routinely.
func (j *restoreJob) checkTakeover(ctx context.Context, set inventory, out io.Writer) error {
	if !j.cfg.At.IsZero() || !j.target.enabled && !slices.Contains(set.Parts, j.target.Name) {
		return nil
	}
	switch began, err := j.catalog.findTakeover(ctx, j.file); {
	case err != nil || began.IsZero():
		return err
	case j.target.hasDatabase() && j.catalog.node == "":
		return fmt.Errorf("%s: %w", j.target.Name, explainTakeover(began))
	default:
		fmt.Fprintf(out, "warning: the directory of %s was replaced recently; only if its keys or data turn out to be wrong, repeat the restore with `--at %s`\n",
			j.target.kind().Title(), formatTime(began.Add(-time.Second)))
		return nil
	}
}

// planNodeParts selects the backups of the targets that may differ between nodes.
func (r *restorer) planNodeParts(ctx context.Context, targets []Target) (jobs []*restoreJob, _ error) {
	for _, t := range targets[1:] {
		if t.allowsNodeDatabase() {
			c, err := r.selectDatabaseCatalog(ctx, t)
			if err != nil {
				return nil, err
			}
			if c != nil {
				jobs = append(jobs, r.planJob(ctx, t, c))
				continue
			}
		}
		if r.cfg.Node != "" && len(t.nodeFiles) > 0 {
			t = t.selectNodeFiles()
		}
		if t.hasDatabase() || t.recordings != "" {
			continue
		}
		catalogs, err := r.openNodeCatalogs(ctx, t)
		if err != nil {
			return nil, err
		}
		if len(catalogs) > 0 {
			j := r.planJob(ctx, t, catalogs[0])
			j.otherNodes = catalogs[1:]
			jobs = append(jobs, j)
		}
	}
	return jobs, nil
}

// selectDatabaseCatalog chooses between the backups of a node's own database and those of a shared one,
// because a service may have had either at the time of the set. It returns nil if there are none.
func (r *restorer) selectDatabaseCatalog(ctx context.Context, t Target) (own *catalog, _ error) {
	if r.cfg.Node != "" && store.Remote(t.Store.Database) {
		return nil, nil
	}
	t.Store.Database = ""
	catalogs, err := r.openNodeCatalogs(ctx, t)
	if len(catalogs) > 0 {
		own = catalogs[0]
	}
	if err != nil || r.cfg.Node != "" || r.set.Node == "" {
		return own, err
	}
	shared, err := r.openCatalog(ctx, t.Name, t.Name)
	if errors.Is(err, errNoBackup) || errors.Is(err, errTooLate) {
		return own, nil
	} else if err != nil || own == nil {
		return shared, err
	}
	if made := r.window.selectPart(own.names).Made; made.Before(r.window.core) && made.Before(r.window.selectPart(shared.names).Made) {
		return shared, nil
	}
	return own, nil
}

func (r *restorer) planJob(ctx context.Context, t Target, c *catalog) *restoreJob {
	return r.planFile(ctx, t, c, r.window.selectPart(c.names))
}

func (r *restorer) planFile(ctx context.Context, t Target, c *catalog, name backup.Name) *restoreJob {
	j := newRestoreJob(r.cfg, t, func() (archive, error) { return c.openFiles(ctx, name) })
	j.catalog, j.file = c, name
	return j
}

// openNodeCatalogs returns the catalogs of a target that each node backs up by itself, that of the
// restored node first.
func (r *restorer) openNodeCatalogs(ctx context.Context, t Target) (catalogs []*catalog, _ error) {
	nodes := []string{r.set.Node}
	if r.set.Node != "" && r.cfg.Node == "" {
		parent, err := r.cfg.openDirectory(t.locateBackups(""), r.credentials)
		if err != nil {
			return nil, err
		}
		entries, err := parent.List(ctx)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		for _, entry := range entries {
			if name, ok := strings.CutPrefix(strings.TrimSuffix(entry, "/"), nodePrefix); ok && name != r.set.Node && checkNodeName(name) == nil {
				nodes = append(nodes, name)
			}
		}
	}
	for _, name := range nodes {
		if c, err := r.openCatalog(ctx, t.Name, t.locateBackups(name)); err == nil {
			if c.manual == "" {
				c.node = name
			}
			catalogs = append(catalogs, c)
		} else if !errors.Is(err, errNoBackup) && !errors.Is(err, errTooLate) {
			return nil, err
		}
	}
	return catalogs, nil
}
