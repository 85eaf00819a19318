package compat

import (
	"crypto/rand"
	"database/sql"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// withPostingRows has the legacy search index, and a KMS without batches.
const withPostingRows release = "5493bb0e"

// launchSearch starts an appliance, and approves the search service of a separate content process.
func launchSearch(t *testing.T, appliance string) (*messaginglab.Lab, func(binary string)) {
	dir, tokenFile := lab.TempDir(t), filepath.Join(t.TempDir(), "token")
	must.Succeed(t, os.WriteFile(tokenFile, []byte(rand.Text()), 0o600))
	config := fmt.Sprintf("[messaging]\nwrites_per_second = 1000\ncontent_token_file = %q\n", tokenFile)
	l := must.Get(messaginglab.Launch(must.Context(t), appliance, config))(t)
	t.Cleanup(func() { must.Succeed(t, l.Close()) })
	stopContent := func() {}
	restartContent := func(binary string) {
		stopContent()
		if binary == "" {
			return
		}
		stopContent = lab.StartProcess(t, nil, exec.Command(binary, "content", "serve", "--dir", dir, "--server", l.URL, "--token-file", tokenFile,
			"--kms-roots", datadir.KMSCertificate(l.DataDir), "--server-roots", tlscert.CertFile(datadir.TLS(l.DataDir)))).Kill
	}
	must.Succeed(t, l.ApproveService(must.Context(t), "search", "--dir", dir))
	return l, restartContent
}

// upgradeAppliance leaves the content process stopped.
func upgradeAppliance(t *testing.T, l *messaginglab.Lab, restartContent func(binary string)) {
	restartContent("")
	l.Binary = currentBinary(t)
	must.Succeed(t, l.Stop(), l.Restart(must.Context(t)))
}

func awaitHits(t *testing.T, l *messaginglab.Lab, text string, hits int, indexing bool) {
	t.Helper()
	must.WaitFor(t, "the hits of "+text, func() bool {
		found, err := l.Admin.Search(must.Context(t), messaging.Query{Text: text, Limit: 50})
		return err == nil && len(found.Hits) == hits && found.Indexing == indexing
	})
}

// A released index answers queries, which say that indexing is in progress, until blocks replace it.
func TestReleasedSearchIndex(t *testing.T) {
	suite.Require(t, suite.Compat)
	released, current := withPostingRows.buildBinary(t), currentBinary(t)
	l, restartContent := launchSearch(t, released)
	for range 2 {
		space := must.Get(l.Admin.CreateGroup(must.Context(t), messaging.Group{Title: "Operations"}))(t)
		for range 10 {
			must.Get(space.Send(must.Context(t), messaging.Draft{Text: "We upgraded Kubernetes. サーバーに資料を送りました"}))(t)
		}
	}
	restartContent(released)
	awaitHits(t, l, "upgrade", 20, false)

	upgradeAppliance(t, l, restartContent)
	db := must.Get(sql.Open("sqlite", "file:"+datadir.CoreDatabase(l.DataDir)+"?_pragma=busy_timeout(60000)"))(t)
	defer db.Close()
	must.Get(db.Exec(`CREATE TRIGGER stall BEFORE INSERT ON msg_index_block BEGIN SELECT RAISE(ABORT, 'stalled'); END`))(t)
	restartContent(current)
	awaitHits(t, l, "upgrade サーバ 送る", 20, true)
	awaitHits(t, l, "kube", 0, true)
	must.Get(db.Exec(`DROP TRIGGER stall`))(t)
	awaitHits(t, l, "kube", 20, false)
}

// withoutIndexKey writes blocks that anyone with a key of the space could write.
const withoutIndexKey release = "86d0511d"

// Such blocks answer queries until they are rebuilt, and never again afterwards.
func TestUnauthenticatedSearchIndex(t *testing.T) {
	suite.Require(t, suite.Compat)
	released, current := withoutIndexKey.buildBinary(t), currentBinary(t)
	l, restartContent := launchSearch(t, released)
	restartContent(released)
	space := must.Get(l.Admin.CreateGroup(must.Context(t), messaging.Group{}))(t)
	must.Get(space.Send(must.Context(t), messaging.Draft{Text: "<@" + l.Admin.Account() + "> upgraded"}))(t)
	awaitHits(t, l, "upgrade", 1, false)
	upgradeAppliance(t, l, restartContent)
	db := must.Get(sql.Open("sqlite", "file:"+datadir.CoreDatabase(l.DataDir)+"?_pragma=busy_timeout(60000)"))(t)
	defer db.Close()
	readBlock := func() (data []byte) {
		must.Succeed(t, db.QueryRow(`SELECT data FROM msg_index_data`).Scan(&data))
		return data
	}
	// The trigger keeps the block from being rebuilt.
	restartWith := func(binary string, block []byte) {
		must.Get(db.Exec(`CREATE TRIGGER IF NOT EXISTS stall BEFORE INSERT ON msg_index_block BEGIN SELECT RAISE(ABORT, 'stalled'); END`))(t)
		must.Get(db.Exec(`UPDATE msg_index_data SET data = ?`, block))(t)
		restartContent(binary)
	}
	untagged := readBlock()
	restartWith(current, untagged)
	awaitHits(t, l, "upgrade", 1, true)
	must.Get(db.Exec(`DROP TRIGGER stall`))(t)
	awaitHits(t, l, "@admin upgrade", 1, false)
	must.WaitFor(t, "the enforcement", func() bool {
		_, domain, _ := strings.Cut(l.Admin.Account(), "@")
		return strings.Contains(must.Get(l.Run(must.Context(t), "kms", "audit", "list", domain, "--config", l.ConfigFile))(t), "now enforced")
	})

	restartWith(current, readBlock())
	awaitHits(t, l, "upgrade", 1, false)
	restartWith(current, untagged)
	awaitHits(t, l, "upgrade", 0, true)
	must.Get(db.Exec(`DROP TRIGGER stall`))(t)
	restartContent(current) // a failed rebuild is repeated only after a minute
	awaitHits(t, l, "upgrade", 1, false)
}

// withFirstTerms indexes words with their elisions and marks.
const withFirstTerms release = "bf7ea736"

// The blocks that such a release has written are rebuilt.
func TestEarlierSearchTerms(t *testing.T) {
	suite.Require(t, suite.Compat)
	released, current := withFirstTerms.buildBinary(t), currentBinary(t)
	l, restartContent := launchSearch(t, released)
	const text, typed = "l'équipe προσφορά الفاتورة ශ්\u200dරී cœur", "equipe ΠΡΟΣΦΟΡΑ فاتوره coeur"
	space := must.Get(l.Admin.CreateGroup(must.Context(t), messaging.Group{}))(t)
	must.Get(space.Send(must.Context(t), messaging.Draft{Text: text}))(t)
	restartContent(released)
	awaitHits(t, l, text, 1, false)

	upgradeAppliance(t, l, restartContent)
	restartContent(current)
	for _, query := range []string{text, `"` + text + `"`, typed} {
		awaitHits(t, l, query, 1, false)
	}
}
