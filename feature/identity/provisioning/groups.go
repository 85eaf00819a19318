package provisioning

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/groups"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const selectProvisionedGroup = `SELECT group_id, external_id, name, created, modified FROM id_directory_group WHERE directory = ?`

var (
	listProvisionedGroups = core.Domain.Query(selectProvisionedGroup + ` ORDER BY created, group_id`)
	getProvisionedGroup   = core.Domain.Query(selectProvisionedGroup + ` AND group_id = ?`)
	putProvisionedGroup   = core.Domain.Query(`INSERT INTO id_directory_group (group_id, directory, external_id, name, created, modified) VALUES (?, ?, ?, ?, ?, ?)
		ON CONFLICT (group_id) DO UPDATE SET external_id = excluded.external_id, name = excluded.name, modified = excluded.modified`)

	groupAndDirectoryByName = core.Domain.Query(`SELECT g.id, coalesce(d.directory, '') FROM id_group g
		LEFT JOIN id_directory_group d ON d.group_id = g.id WHERE g.organisation = ? AND g.name = ?`)
	countOrganisationGroups = core.Domain.Query(`SELECT count(*) FROM id_group WHERE organisation = ?`)

	listProvisionedMembers = core.Domain.Query(`SELECT m.account FROM id_group_member m WHERE m.group_id = ?
		AND (SELECT u.directory FROM id_directory_user u WHERE u.account = m.account) = ?`)
	addProvisionedMember = core.Domain.Query(`INSERT INTO id_group_member (group_id, account) SELECT CAST(? AS TEXT), account FROM id_directory_user
		WHERE account = ? AND directory = ? AND status <> 'removed' ON CONFLICT (group_id, account) DO NOTHING`)
)

// provisionedGroup is a directory's record of a group.
type provisionedGroup struct {
	id, externalID, name string
	created, modified    int64
	members              map[string]bool // the directory's accounts; it does not touch other members
}

func scanProvisionedGroup(row store.Row) (g provisionedGroup, err error) {
	err = row.Scan(&g.id, &g.externalID, &g.name, &g.created, &g.modified)
	return g, err
}

func (p *provisioner) readMembers(tx *store.Tx, group string) (map[string]bool, error) {
	accounts, err := store.All(tx, listProvisionedMembers, []any{group, p.directory.id}, core.ScanText)
	members := make(map[string]bool, len(accounts))
	for _, account := range accounts {
		members[account] = true
	}
	return members, err
}

// putGroup makes a group agree with the directory. was is zero for a group that is new to it. The
// result omits members that are not accounts of the directory.
func (p *provisioner) putGroup(tx *store.Tx, was provisionedGroup, externalID, name string, members map[string]bool) (g provisionedGroup, err error) {
	if was.id != "" && externalID == was.externalID && name == was.name && maps.Equal(members, was.members) {
		return was, nil
	}
	g, created := was, p.report.GroupsCreated
	g.externalID, g.name, g.modified = externalID, name, store.Micros(p.core.Now())
	g.created = cmp.Or(g.created, g.modified)
	if was.id == "" || name != was.name {
		if err := p.nameGroup(tx, &g); err != nil {
			return was, err
		}
	}
	if created == p.report.GroupsCreated {
		p.noteChange(&p.report.GroupsUpdated, "updateGroup", wire.ProvisioningChange{Subject: cleanText(name, 64)})
	}
	if err := p.exec(tx, putProvisionedGroup, g.id, p.directory.id, g.externalID, g.name, g.created, g.modified); err != nil {
		return was, err
	}
	return g, p.replaceMembers(tx, &g, members)
}

// nameGroup creates, adopts or renames the group. A name that is taken gets a number.
func (p *provisioner) nameGroup(tx *store.Tx, g *provisionedGroup) error {
	name := cmp.Or(cleanText(g.name, 64), "group")
	for n := 2; n < 1000; n++ {
		var holder, directory string
		err := tx.One(groupAndDirectoryByName, []any{p.directory.organisation, name}, &holder, &directory)
		switch free := errors.Is(err, store.ErrNone); {
		case free && g.id == "":
			g.id, err = p.createGroup(tx, name)
			return err
		case free:
			if err := p.write(func() error { return groups.Rename(tx, g.id, name) }); err != nil {
				return err
			}
			return p.audit(tx, "group.rename", g.id+": "+name)
		case err != nil || holder == g.id:
			return err
		case g.id == "" && directory == "" && p.directory.AdoptExisting:
			g.id = holder
			if g.members, err = p.readMembers(tx, holder); err != nil {
				return err
			}
			return p.audit(tx, "directory.group.adopt", holder)
		}
		name = fmt.Sprintf("%s (%d)", cmp.Or(cleanText(g.name, 58), "group"), n)
	}
	return problem.New(http.StatusConflict, "too many groups have this name", "")
}

func (p *provisioner) createGroup(tx *store.Tx, name string) (string, error) {
	var count int
	if err := tx.One(countOrganisationGroups, []any{p.directory.organisation}, &count); err != nil {
		return "", err
	}
	if p.dryRun {
		count += p.report.GroupsCreated
	}
	if count >= groups.MaxPerOrganisation {
		return "", problem.New(http.StatusConflict, fmt.Sprintf("an organisation can have %d groups", groups.MaxPerOrganisation), "")
	}
	group := "g_" + strings.ToLower(rand.Text()[:8])
	p.noteChange(&p.report.GroupsCreated, "createGroup", wire.ProvisioningChange{Subject: name})
	if err := p.write(func() error { return groups.Insert(tx, group, p.directory.organisation, name) }); err != nil {
		return "", err
	}
	return group, p.audit(tx, "group.create", group)
}

func (p *provisioner) replaceMembers(tx *store.Tx, g *provisionedGroup, wanted map[string]bool) (err error) {
	var added, dropped, ignored []string
	members := make(map[string]bool, len(wanted))
	for account := range g.members {
		if !wanted[account] {
			if err := p.write(func() error { return groups.RemoveMember(tx, g.id, account) }); err != nil {
				return err
			}
			dropped = append(dropped, account)
		}
	}
	for account := range wanted {
		inserted := int64(1)
		if !g.members[account] && !p.dryRun {
			if inserted, err = tx.Exec(addProvisionedMember, g.id, account, p.directory.id); err != nil {
				return err
			}
		}
		if inserted == 0 {
			ignored = append(ignored, account)
		} else if members[account] = true; !g.members[account] {
			added = append(added, account)
		}
	}
	g.members = members
	p.report.MembershipsAdded += len(added)
	p.report.MembershipsRemoved += len(dropped)
	if len(ignored) > 0 {
		if err := p.audit(tx, "group.member.ignore", fmt.Sprintf("%s: %d members are not users of the directory, such as %.64q", g.id, len(ignored), ignored[0])); err != nil {
			return err
		}
	}
	if err := p.auditMembers(tx, "group.member.remove", g.id, dropped); err != nil {
		return err
	}
	return p.auditMembers(tx, "group.member.add", g.id, added)
}

// auditMembers names several accounts in a record, because a first synchronization adds thousands.
func (p *provisioner) auditMembers(tx *store.Tx, event, group string, accounts []string) error {
	for part := range slices.Chunk(accounts, 20) {
		if err := p.audit(tx, event, group+": "+strings.Join(part, " ")); err != nil {
			return err
		}
	}
	return nil
}
