//go:build linux

package messagingtest

import (
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/growth"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/sealkey"
	"github.com/sotto-edge/sotto/sfu/record"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const (
	quarters    = 8
	quarterDays = 92
	agedDays    = 120 // the retention of everything
	day         = 24 * time.Hour

	// withRetentions continues the section [backup].
	withRetentions = `recordings = true
[history]
keep_days = %[1]d
[activity]
keep_days = %[1]d
usage_keep_days = %[1]d
[identity]
audit_keep_days = %[1]d
[recording]
enabled = true
keep_days = %[1]d
[sip]
enabled = true
listen = "127.0.0.1:0"
tls_listen = ""
first_port = 0
last_port = 0
cdr_keep_days = %[1]d
`
)

var (
	deleteLaterRows = audit.Domain.Query(`DELETE FROM audit_row WHERE org = ? AND seq > ?`)
	deleteHeads     = audit.Domain.Query(`DELETE FROM audit_head`)
	deleteHeadKeys  = audit.Domain.Query(`DELETE FROM audit_key`)
	selectHead      = audit.Domain.Query(`SELECT seq, hash, mac FROM audit_head WHERE org = ?`)
	updateHead      = audit.Domain.Query(`UPDATE audit_head SET seq = ?, hash = ?, mac = ? WHERE org = ?`)
)

// agingLab moves stored times back, which to the server is the same as moving its clock ahead.
type agingLab struct {
	backedUpLab
	org  string
	head struct { // of the KMS's chain, after the rows that have their final time
		seq       int64
		hash, mac []byte
	}
}

func (l *agingLab) visitDatabases(visit func(db *sql.DB, table string), files ...string) {
	for _, file := range files {
		db := must.Get(sql.Open("sqlite", "file:"+filepath.Join(l.DataDir, file)+"?_pragma=busy_timeout(60000)"))(l.t)
		for _, table := range l.queryTexts(db, `SELECT name FROM sqlite_master WHERE type = 'table'`) {
			visit(db, table)
		}
		must.Succeed(l.t, db.Close())
	}
}

func (l *agingLab) queryTexts(db *sql.DB, query string, args ...any) []string {
	var text sql.NullString
	must.Succeed(l.t, db.QueryRow(`SELECT group_concat(name, ' ') FROM (`+query+`)`, args...).Scan(&text))
	return strings.Fields(text.String)
}

// listRecordings returns the manifests, oldest first.
func (l *agingLab) listRecordings() []string {
	return must.Get(filepath.Glob(filepath.Join(datadir.Recordings(l.DataDir, ""), "*", "manifest.json")))(l.t)
}

// awaitExpiredRecordings waits until only the recording of the last quarter remains.
func (l *agingLab) awaitExpiredRecordings(last string) {
	must.Eventually(l.t, func() error {
		if entries, err := os.ReadDir(datadir.Recordings(l.DataDir, "")); len(entries) != 1 || entries[0].Name() != last {
			return errors.Join(err, fmt.Errorf("the recordings are %v, want only %s", entries, last))
		}
		return nil
	})
}

func (l *agingLab) recordMeeting(t *testing.T) {
	room := startAudioMeeting(t, l.Lab, newRootCaller(t, l.Lab))
	runCtl(t, l.Lab, "recording", "start", room)
	runCtl(t, l.Lab, "recording", "stop", room)
}

// insertRows adds what needs a telephone or a browser: a call, a whiteboard on the last message, and
// the library's entry of a recording.
func (l *agingLab) insertRows(recording string) {
	now := time.Now().UnixMicro()
	l.visitDatabases(func(db *sql.DB, table string) {
		execute := func(statement string, args ...any) { must.Get(db.Exec(statement, args...))(l.t) }
		switch table {
		case "sip_cdrs":
			execute(`INSERT INTO sip_cdrs (id, started_at, direction, trunk, room, caller, callee, body) VALUES (?, ?, 'inbound', '', '', '', '', '{}')`, recording, now)
		case "msg_board":
			execute(`INSERT INTO msg_board SELECT space, sequence, 1, 1 FROM msg_message ORDER BY sequence DESC LIMIT 1`)
			execute(`INSERT INTO msg_board_entry SELECT space, sequence, 1, 'entry', 'element', '', '', 0, 1, '', x'00' FROM msg_board ORDER BY sequence DESC LIMIT 1`)
		case "rec_entry":
			execute(`INSERT INTO rec_entry (id, owner, room, created, key_uri, sealed, recording, state, reason, notes, duration, video, bytes, parts, due, lease)
				VALUES (?1, '', '', ?2, '', '', ?1, 'failed', '', '[]', 0, '', 0, 0, 0, '')`, recording, now)
		}
	}, "core.db", "sip/sip.db")
}

// shiftTimes ages the recordings and the rows of the stores by a quarter: every integer that is a time or a day.
func (l *agingLab) shiftTimes() {
	now := time.Now()
	l.visitDatabases(func(db *sql.DB, table string) {
		if findGroup(table).Store == "" {
			return
		}
		for _, column := range l.queryTexts(db, `SELECT name FROM pragma_table_info(?) WHERE type IN ('BIGINT', 'INTEGER')`, table) {
			unit := time.Microsecond
			if strings.HasSuffix(column, "day") {
				unit = day
			}
			must.Get(db.Exec(fmt.Sprintf(`UPDATE %s SET "%s" = "%[2]s" - ? WHERE "%[2]s" BETWEEN ? AND ?`, table, column),
				int64(quarterDays*day/unit), now.AddDate(-3, 0, 0).UnixNano()/int64(unit), now.AddDate(3, 0, 0).UnixNano()/int64(unit)))(l.t)
		}
	}, "core.db", "identity/identity.db", "sip/sip.db")
	for _, file := range l.listRecordings() {
		var m record.Manifest
		must.Succeed(l.t, json.Unmarshal(must.Get(os.ReadFile(file))(l.t), &m))
		for _, at := range []*time.Time{&m.StartedAt, &m.UpdatedAt, m.EndedAt} {
			*at = at.Add(-quarterDays * day)
		}
		must.Succeed(l.t, os.WriteFile(file, must.Get(json.Marshal(m))(l.t), 0o600))
	}
	// The server has run all that time. A gap would look like a wrong clock, and delay the deletions.
	queryCore(l.t, l.Lab, `UPDATE activity SET at = ? WHERE at = (SELECT max(at) FROM activity)`, now.UnixMicro())
}

// backdateChain writes the KMS's new records again with an earlier time. A chain's times cannot change
// later, so each quarter gets its final age at once, and the retention shrinks instead.
func (l *agingLab) backdateChain(age time.Duration) {
	t, dir, barrier := l.t, datadir.KMS(l.DataDir), seal.New(time.Now)
	s := storetest.Open(t, filepath.Join(dir, "kms.db"), keyring.Domains()...)
	must.Succeed(t, barrier.Unseal(t.Context(), s, must.Get(sealkey.Open(datadir.KMSSealKey(dir), dir))(t)))
	log := audit.New(barrier, func() time.Time { return time.Now().Add(-age) })
	must.Succeed(t, s.Update(t.Context(), func(tx *store.Tx) error {
		rows, err := audit.Rows(tx, l.org, l.head.seq, 1<<20)
		execute := func(query store.Query, args ...any) {
			if err == nil {
				_, err = tx.Exec(query, args...)
			}
		}
		if execute(deleteLaterRows, l.org, l.head.seq); l.head.seq > 0 {
			execute(updateHead, l.head.seq, l.head.hash, l.head.mac, l.org)
		} else { // both chains begin again
			execute(deleteHeads)
			execute(deleteHeadKeys)
			execute(deleteLaterRows, "", 0)
		}
		for _, r := range rows {
			if err == nil {
				_, err = log.Append(tx, r.Entry)
			}
		}
		if err != nil {
			return err
		}
		return tx.One(selectHead, []any{l.org}, &l.head.seq, &l.head.hash, &l.head.mac)
	}), barrier.Seal(), s.Close())
}

func findGroup(table string) growth.Group {
	for _, g := range growth.Catalog {
		if strings.Contains(" "+strings.Join(strings.Fields(g.Tables), " ")+" ", " "+table+" ") {
			return g
		}
	}
	return growth.Group{}
}

func hasRetention(g growth.Group) bool {
	return strings.Contains(g.Bound, "keep_days") || strings.Contains(g.Bound, "retention")
}

// countRows returns the rows of each store that has a retention.
func (l *agingLab) countRows() map[string]int {
	counts := map[string]int{}
	l.visitDatabases(func(db *sql.DB, table string) {
		if g := findGroup(table); hasRetention(g) {
			if table == "audit_row" {
				table += ` WHERE outcome = 'done'` // how often the unapproved connectors are refused varies
			}
			var rows int
			must.Succeed(l.t, db.QueryRow(`SELECT count(*) FROM `+table).Scan(&rows))
			counts[g.Store] += rows
		}
	}, "core.db", "identity/identity.db", "kms/kms.db", "sip/sip.db")
	return counts
}

func TestOrganizationAgesByTwoYears(t *testing.T) {
	suite.Require(t, suite.Operations)
	retentions := fmt.Sprintf(withRetentions, agedDays)
	l := &agingLab{backedUpLab: startWithBackups(t, createDestination(t), retentions)}
	config := must.Get(os.ReadFile(l.ConfigFile))(t)
	must.Get(l.SignUp(must.Context(t), "Alice"))(t)
	held := must.Get(l.SignUp(must.Context(t), "Henry"))(t).Account()
	officer := must.Get(l.SignUp(must.Context(t), "Olivia", "compliance"))(t)
	must.Succeed(t, officer.Holds().Place(must.Context(t), "case", messaging.HoldScope{Accounts: []string{held}}), l.EnableService(must.Context(t), "search"))
	runCtl(t, l.Lab, "messaging", "settings", "set", "retention", fmt.Sprint("days=", agedDays), "--yes")
	colleague := l.Admin.Account()
	_, l.org, _ = strings.Cut(colleague, "@")
	openSpace := func() (*messaging.Client, *messaging.Space) {
		alice := must.Get(l.SignIn(must.Context(t), "Alice"))(t)
		return alice, must.Get(alice.OpenDirect(must.Context(t), colleague))(t)
	}

	var afterOneYear map[string]int
	var recording string
	for quarter := 1; quarter <= quarters; quarter++ {
		alice, space := openSpace()
		for range 3 {
			openSpace()
			sendWithAttachment(t, space, "minutes", "minutes.txt")
		}
		text := fmt.Sprintf("report%c", 'a'+quarter)
		send(t, space, text)
		awaitHits(t, alice, text, text)
		if !t.Run(fmt.Sprint("meeting ", quarter), l.recordMeeting) {
			return
		}
		must.Succeed(t, l.Stop())
		recording = filepath.Base(filepath.Dir(slices.Max(l.listRecordings())))
		l.insertRows(recording)
		remaining := (quarters - quarter) * quarterDays
		l.shiftTimes()
		l.backdateChain(time.Duration(remaining+quarterDays) * day)
		must.Succeed(t, os.WriteFile(l.ConfigFile, fmt.Appendf(nil, "%s\n[kms]\naudit_keep_days = %d\n", config, remaining+agedDays), 0o600), l.Restart(must.Context(t)))
		runCtl(t, l.Lab, "messaging", "expire")
		// The services report their sizes after their first deletions.
		must.WaitFor(t, "the measurement", func() bool {
			metrics := must.Get(l.Metrics(must.Context(t)))(t)
			return !strings.Contains(metrics, `sotto_storage_bytes{store="messages"} 0`+"\n") && !strings.Contains(metrics, `{job="history_retention"} 0`+"\n")
		})
		if quarter == quarters/2 {
			l.awaitExpiredRecordings(recording) // the last retention to run
			afterOneYear = l.countRows()
		}
	}
	l.awaitExpiredRecordings(recording)
	must.Eventually(t, func() (err error) {
		counts := l.countRows()
		for _, g := range growth.Catalog {
			if name := g.Store; hasRetention(g) && (counts[name] == 0 || counts[name] > afterOneYear[name]*5/4+1) {
				err = errors.Join(err, fmt.Errorf("%s has %d rows, and had %d a year ago", name, counts[name], afterOneYear[name]))
			}
		}
		return err
	})
	t.Log("rows after one year:", afterOneYear, "and after two:", l.countRows())
	awaitStoredFiles(t, l.Lab, 3)
	l.visitDatabases(func(db *sql.DB, table string) {
		const selectOld = `SELECT DISTINCT CASE WHEN actor || object LIKE ? THEN 'held' ELSE event || ':' || object END AS name FROM id_audit WHERE at < ? ORDER BY 1`
		if id, _, _ := strings.Cut(held, "@"); table == "id_audit" {
			if got := l.queryTexts(db, selectOld, "%"+id+"%", time.Now().Add(-agedDays*day).UnixMicro()); fmt.Sprint(got) != "[held invitation.create:"+messaginglab.Email("Henry")+"]" {
				t.Errorf("expired audit records: %v, want only those of the held account", got)
			}
		}
	}, "identity/identity.db")

	l.expect(true, "backup")
	l.expect(true, "restore --verify --kit "+l.kit)
	l.destroy()
	l.expect(true, "restore --kit "+l.kit)
	must.Succeed(t, l.Restart(must.Context(t)))
	if _, space := openSpace(); len(readTexts(t, space)) != 4 {
		t.Errorf("restored messages: %q", readTexts(t, space))
	}
	l.awaitExpiredRecordings(recording)
	out := must.Get(l.Run(must.Context(t), "kms", "audit", "verify", "--data", datadir.KMS(l.DataDir)))(t)
	var archived, verified int
	if _, after, _ := strings.Cut(out, "\n  "); must.Get(fmt.Sscanf(after, "%d earlier rows are archived, %d of them verified", &archived, &verified))(t) != 2 || archived != verified {
		t.Errorf("verification: %s", out)
	}

	// Records become due that a syslog server has not received.
	must.Succeed(t, l.Stop(), os.WriteFile(l.ConfigFile, fmt.Appendf(nil, "%s\n[kms]\naudit_keep_days = 7\nsyslog = \"127.0.0.1:1\"\n", config), 0o600), l.Restart(must.Context(t)))
	must.Eventually(t, func() error {
		if out, _ := l.Run(must.Context(t), "doctor", "--config", l.ConfigFile); !strings.Contains(out, "not archived, because the syslog server") {
			return errors.New(out)
		}
		return nil
	})
}

func TestStoresAreMeasuredAndWarnOfTheirLimits(t *testing.T) {
	t.Parallel()
	l := backedUpLab{t: t, Lab: messaginglab.Start(t, "[messaging]\nfiles_total_quota_bytes = 1000000\n[recording]\nenabled = true\nmax_bytes = 200000\n")}
	l.addRecording(finishedRecording)
	space := openSpace(t, l.Lab)
	sendFiles(t, space, uploadFile(t, space, "plan", make([]byte, 850_000)))
	must.Eventually(t, func() error {
		_, body, err := l.Request(must.Context(t), "GET", "/readyz?strict", nil)
		if text := string(body); err == nil && (!strings.Contains(text, "fault storage_full") || !strings.Contains(text, "advice storage_low")) {
			err = errors.New(text)
		}
		return err
	})
	sizes := map[string]adminops.StoreUse{}
	for _, s := range getAdmin[adminops.StorageUse](t, newRootCaller(t, l.Lab), "/storage").Stores {
		sizes[s.Name] = s
	}
	if sizes["files"].LimitBytes != 1_000_000 || sizes["recordings"].Bytes < 200_000 || min(sizes["messages"].Bytes, sizes["kms_audit"].Bytes, sizes["identity_audit"].Bytes) == 0 {
		t.Errorf("stores: %+v", sizes)
	}
	db := must.Get(sql.Open("sqlite", "file:"+filepath.Join(l.DataDir, "identity/identity.db")+"?_pragma=busy_timeout(60000)"))(t)
	defer db.Close()
	must.Get(db.Exec(`UPDATE id_audit SET at = at - ? WHERE number <= 2`, (100 * day).Microseconds()))(t)
	if out, err := l.Run(must.Context(t), "ctl", "--config", l.ConfigFile, "settings", "set", "identity.audit_keep_days=90", "--yes"); !strings.Contains(out, "up to 2 audit records") {
		t.Errorf("a new retention does not say what it deletes: %v, %s", err, out)
	}
}
