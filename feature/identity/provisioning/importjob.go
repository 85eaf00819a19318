package provisioning

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/feature/identity/accounts"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/groups"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/usercsv"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// importJob applies the rows of a CSV file, with the rights of the administrator who sent it.
type importJob struct {
	*provisioner
	upload        string
	caller        *core.Caller
	passwordCodes bool

	lines    map[string]int      // the first line with each address and identifier
	groupIDs map[string]string   // by name in lower case
	added    map[string][]string // new members, by group ID
	plan     hash.Hash           // of every change, with the values that it replaces
}

// addToPlan adds one change to the digest of the plan.
func (j *importJob) addToPlan(values ...string) { fmt.Fprintf(j.plan, "%q", values) }

// formatImported returns the values of an account that an import can change.
func formatImported(a core.Account) string {
	return fmt.Sprintf("%q %q %q", a.Name, a.Roles.Names(), a.State)
}

func (j *importJob) applyRows(tx *store.Tx, rows []usercsv.Row) error {
	j.report.Users, j.plan = len(rows), sha256.New()
	j.lines, j.groupIDs, j.added = map[string]int{}, map[string]string{}, map[string][]string{}
	existing, err := groups.List(tx, j.directory.organisation)
	if err != nil {
		return err
	}
	for _, g := range existing {
		j.groupIDs[strings.ToLower(g.Name)] = g.ID
	}
	for _, row := range rows {
		if err := j.noteProblem(row.Line, row.Email, j.applyRow(tx, row)); err != nil {
			return err
		}
	}
	for group, accounts := range j.added {
		if err := j.auditMembers(tx, "group.member.add", group, accounts); err != nil {
			return err
		}
	}
	return nil
}

// claimUnique fails if an earlier row has the same value in a column.
func (j *importJob) claimUnique(column, value string, line int) error {
	if first, taken := j.lines[column+" "+value]; taken && value != "" {
		return core.BadRequest(fmt.Errorf("line %d has the same %s", first, column))
	}
	j.lines[column+" "+value] = line
	return nil
}

func (j *importJob) applyRow(tx *store.Tx, row usercsv.Row) error {
	if row.Problem != "" {
		return core.BadRequest(errors.New(row.Problem))
	}
	email, err := j.chooseAddress(tx, row.Email)
	if err == nil && strings.ContainsAny(email, `,;<>"`) { // several cells in one, or a name with an address
		err = core.BadRequest(input.ErrEmail)
	}
	if err == nil {
		err = j.claimUnique("email address", email, row.Line)
	}
	if err != nil {
		return err
	}
	was, err := j.findByAddress(tx, email)
	if err != nil {
		return err
	}
	var record provisionedUser
	var memberOf []string
	if was.ID != "" {
		if record, err = core.QueryOne(tx, getProvisioned, scanProvisioned, was.ID); err != nil && !errors.Is(err, store.ErrNone) {
			return err
		}
	}
	if was.ID != "" && len(row.Groups) > 0 {
		if memberOf, err = groups.ListOfAccount(tx, was.ID); err != nil {
			return err
		}
	}
	a, err := j.mergeRow(was, email, row)
	if err != nil {
		return err
	}
	if record.directory != "" && (a.Name != was.Name || a.State != was.State) {
		if owner, err := core.QueryOne(tx, getDirectory, scanDirectory, record.directory); err != nil {
			return err
		} else if owner.Type != wire.DirectoryCSV {
			return core.BadRequest(fmt.Errorf("the directory %q manages the name and state of this account", owner.Name))
		}
	}
	// A leaver whom the files merely omit is still active.
	if record.directory == j.directory.id && replacesImmutableID(record, row.ExternalID) {
		return refuseSuccessor(record)
	}
	revokedBefore := j.report.CodesRevoked
	if err := j.saveAccount(tx, was, a); err != nil {
		return err
	}
	if before, after := formatImported(was), formatImported(a); before != after {
		j.addToPlan("account", email, was.ID, before, after, fmt.Sprint(j.report.CodesRevoked > revokedBefore))
	}
	// A replacement needs the same authority as a password reset.
	needsCode := was.ID == "" || j.report.CodesRevoked > revokedBefore && j.caller.CheckAuthority(a, core.Entry{}) == nil
	if j.directory.id != "" {
		if err := j.recordInDirectory(tx, record, was, a, row); err != nil {
			return err
		}
	}
	if j.passwordCodes && needsCode && a.State == core.Active && !j.dryRun {
		code, err := j.codes.Create(tx, j.caller, accounts.Code{Kind: accounts.ResetCode, Organisation: a.Organisation, Email: email}, accounts.InvitationLifetime)
		if err == nil {
			err = j.exec(tx, addUserImportCode, j.upload, email, code.ID)
		}
		if err == nil && was.ID != "" {
			err = j.audit(tx, "password.reset.offer", a.ID)
		}
		if err != nil {
			return err
		}
	}
	return j.joinGroups(tx, a, memberOf, row.Groups)
}

// mergeRow returns the account that a row describes. Empty cells keep the values of was.
func (j *importJob) mergeRow(was core.Account, email string, row usercsv.Row) (a core.Account, err error) {
	if a = was; was.ID == "" {
		a = j.newAccount()
		a.Email, a.Name = email, chooseName("", email)
	} else if was.Organisation != j.directory.organisation {
		return a, core.BadRequest(errors.New("the account belongs to another organisation"))
	}
	if a.State = cmp.Or(row.State, a.State); row.Name != "" {
		if a.Name, err = input.ParseName(row.Name); err != nil {
			return a, core.BadRequest(fmt.Errorf("name: %w", err))
		}
	}
	if len(row.Roles) > 0 {
		if a.Roles, err = policy.ParseRoles(row.Roles); err != nil {
			return a, core.BadRequest(fmt.Errorf("roles: %w", err))
		}
	}
	if role := j.caller.Roles().MayGive(was.Roles, a.Roles); role != "" {
		return a, core.BadRequest(fmt.Errorf("roles: you cannot grant or remove the role %s", role))
	}
	if was.ID != "" && accounts.CheckChange(j.caller, was, a, core.Entry{}) != nil {
		return a, core.BadRequest(errors.New("you cannot change the roles or the state of this account"))
	}
	return a, nil
}

// recordInDirectory stores the identifiers by which a first single sign-on finds the account.
func (j *importJob) recordInDirectory(tx *store.Tx, record provisionedUser, was, a core.Account, row usercsv.Row) error {
	u := record
	u.account, u.status = a, core.Active
	u.externalID, u.userName = cmp.Or(row.ExternalID, record.externalID), strings.ToLower(cmp.Or(row.UserName, record.userName, a.Email))
	query, value := provisionedByExternalID, j.linkValue(u)
	if j.directory.LinkBy == wire.LinkByUserName {
		query = provisionedByUserName
	}
	if value == "" || len(u.externalID) > 512 || len(u.userName) > 512 {
		return core.BadRequest(fmt.Errorf("%s: the directory needs a value of 1 to 512 bytes", j.directory.LinkBy))
	}
	if was.ID != "" && record.directory != j.directory.id {
		if err := j.checkAdoption(tx, was, value); err != nil {
			return err
		}
	}
	holders, err := findListedUsers(tx, query, value, j.directory.id)
	if err == nil && len(holders) > 0 && holders[0].account.ID != a.ID {
		err = core.BadRequest(fmt.Errorf("%s has the same %s", holders[0].account.Email, j.directory.LinkBy))
	}
	if err == nil {
		err = j.claimUnique(j.directory.LinkBy, value, row.Line)
	}
	if err != nil {
		return err
	}
	if record.directory == "" || u.externalID != record.externalID || u.userName != record.userName {
		j.addToPlan("record", a.Email, record.directory, record.externalID, record.userName, u.externalID, u.userName)
	}
	return j.saveRecord(tx, record, &u, was.ID != "")
}

// joinGroups adds an account to groups by name, and creates those that do not exist.
func (j *importJob) joinGroups(tx *store.Tx, a core.Account, current, names []string) error {
	for _, text := range names {
		name, err := input.ParseName(text)
		if err != nil {
			return core.BadRequest(fmt.Errorf("groups: %w", err))
		}
		group := j.groupIDs[strings.ToLower(name)]
		if group == "" {
			if group, err = j.createGroup(tx, name); err != nil {
				return err
			}
			j.groupIDs[strings.ToLower(name)] = group
			j.addToPlan("group", name)
		}
		if !slices.Contains(current, group) {
			current, j.added[group] = append(current, group), append(j.added[group], a.ID)
			j.addToPlan("member", a.Email, name)
			j.report.MembershipsAdded++
			if err := j.write(func() error { return groups.AddMember(tx, group, a.ID) }); err != nil {
				return err
			}
		}
	}
	return nil
}
